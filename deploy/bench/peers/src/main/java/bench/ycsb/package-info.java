/** The adapter for YCSB's client. */
@NullMarked
package bench.ycsb;

import org.jspecify.annotations.NullMarked;
