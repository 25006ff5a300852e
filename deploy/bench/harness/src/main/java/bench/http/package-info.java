/** The load of HTTP clients. */
@NullMarked
package bench.http;

import org.jspecify.annotations.NullMarked;
