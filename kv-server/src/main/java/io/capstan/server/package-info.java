/**
 * The startup and wiring of a server node. {@link io.capstan.server.Main} is the entry point,
 * {@link io.capstan.server.node.Node} starts and stops the node, and {@code NodeComponents} wires
 * its components. Tests, simulations and extensions replace or add components through {@link
 * io.capstan.server.node.Seams}, {@link io.capstan.server.node.EventualNode} and the provider
 * interfaces.
 *
 * <p>A put goes through {@code api.KeyValueService} or {@code api.PipelineStream}, {@code
 * coordinator.Coordinator}, {@code replication.log.StrongShard} and its {@code WriteBatcher}, the
 * Raft log, {@code replication.rows.ShardApplier} and {@code storage.RocksRowStore}.
 */
@NullMarked
package io.capstan.server;

import org.jspecify.annotations.NullMarked;
