/** The replica set of MongoDB, and its adapter for transfers. */
@NullMarked
package bench.mongodb;

import org.jspecify.annotations.NullMarked;
