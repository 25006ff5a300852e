/** The adapter for YCSB's core workloads. */
@NullMarked
package bench.ycsb;

import org.jspecify.annotations.NullMarked;
