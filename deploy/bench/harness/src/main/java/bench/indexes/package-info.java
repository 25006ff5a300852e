/** The benchmark of secondary indexes. */
@NullMarked
package bench.indexes;

import org.jspecify.annotations.NullMarked;
