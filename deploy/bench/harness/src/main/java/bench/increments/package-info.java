/** Capstan's adapter for transfers by increments. */
@NullMarked
package bench.increments;

import org.jspecify.annotations.NullMarked;
