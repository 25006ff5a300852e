/**
 * The path of a validated operation from a front end to the replicas and back. Start reading at
 * {@link io.capstan.server.coordinator.Coordinator}. A request passes through the subpackages in
 * this order:
 *
 * <ol>
 *   <li>{@code gateway} forwards, splits and retries requests for callers that do not know which
 *       node holds their rows. Other requests go straight to the coordinator.
 *   <li>{@code admission} limits the load, and measures each request.
 *   <li>{@code strong} serves STRONG keyspaces from a local shard replica, and hands operations
 *       that span shards to {@code transaction}. For EVENTUAL keyspaces, {@link
 *       io.capstan.server.coordinator.EventualOperations} chooses between {@code eventual}, for
 *       plain rows, and {@code crdt}, which builds on it.
 * </ol>
 *
 * <p>{@code request} holds the types that they share. Replication itself is in {@code
 * io.capstan.server.strong} and {@code io.capstan.server.eventual}.
 */
@NullMarked
package io.capstan.server.coordinator;

import org.jspecify.annotations.NullMarked;
