/** Capstan's adapter for transfers. */
@NullMarked
package bench.transfers;

import org.jspecify.annotations.NullMarked;
