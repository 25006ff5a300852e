/**
 * The rows of a STRONG shard. {@link io.capstan.server.replication.rows.ShardApplier} applies the
 * log to them, and {@link io.capstan.server.replication.rows.ShardRows} reads them.
 */
@NullMarked
package io.capstan.server.replication.rows;

import org.jspecify.annotations.NullMarked;
