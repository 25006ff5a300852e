/**
 * Cluster management. One Raft group replicates the metadata, which says where data is and where it
 * should be. Background tasks on the nodes reconcile the two.
 *
 * <ul>
 *   <li>{@code metadata} forms and joins the cluster, and holds its state. Start with {@code
 *       ClusterState}.
 *   <li>{@code placement} moves replicas and leaders between nodes.
 *   <li>{@code resharding} plans shard splits and merges, which {@code strong.migration} executes.
 *   <li>{@code status} reports on a node, and runs administrative operations on its replicas.
 *   <li>{@code clock} compares the nodes' wall clocks.
 *   <li>{@code upgrade} finishes a rolling upgrade.
 *   <li>{@code recovery} takes checkpoints for backups, and recovers from the loss of a majority.
 * </ul>
 */
@NullMarked
package io.capstan.server.cluster;

import org.jspecify.annotations.NullMarked;
