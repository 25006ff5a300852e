/**
 * The server node. {@link io.capstan.server.Main} is the entry point, and {@link
 * io.capstan.server.Node} wires the components.
 *
 * <p>A put goes through {@code api.KeyValueService} or {@code api.PipelineStream}, {@code
 * coordinator.Coordinator}, {@code replication.log.StrongShard} and its {@code WriteBatcher}, the
 * Raft log, {@code replication.rows.ShardApplier} and {@code storage.RocksRowStore}.
 */
@NullMarked
package io.capstan.server;

import org.jspecify.annotations.NullMarked;
