/** The YCSB binding for Apache Cassandra. */
@NullMarked
package bench.ycsb.cassandra;

import org.jspecify.annotations.NullMarked;
