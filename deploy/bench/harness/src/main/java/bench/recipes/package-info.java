/** The benchmark of the client library's recipes under contention. */
@NullMarked
package bench.recipes;

import org.jspecify.annotations.NullMarked;
