/** The YCSB binding for MongoDB. */
@NullMarked
package bench.ycsb.mongodb;

import org.jspecify.annotations.NullMarked;
