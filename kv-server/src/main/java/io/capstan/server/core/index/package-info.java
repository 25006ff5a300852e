/**
 * The secondary indexes of a STRONG keyspace in one shard: their commands, keys and maintenance
 * (protocols/indexes.md R35). This package uses no I/O, clocks, threads or randomness.
 */
@NullMarked
package io.capstan.server.core.index;

import org.jspecify.annotations.NullMarked;
