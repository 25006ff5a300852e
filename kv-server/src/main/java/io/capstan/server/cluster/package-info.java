/**
 * Cluster management. The metadata ({@code io.capstan.server.metadata}) says where data is and
 * where it should be. Background tasks on the nodes reconcile the two.
 *
 * <ul>
 *   <li>{@code admin} has the interfaces that the front ends call.
 *   <li>{@code placement} moves replicas and leaders between nodes.
 *   <li>{@code resharding} plans shard splits and merges, which {@code strong.migration} executes.
 *   <li>{@code status} reports on a node, and runs administrative operations on its replicas.
 *   <li>{@code load} receives and ingests the files of a restore.
 *   <li>{@code upgrade} finishes a rolling upgrade.
 *   <li>{@code backup} takes checkpoints for backups.
 *   <li>{@code recovery} recovers from the loss of a majority.
 * </ul>
 */
@NullMarked
package io.capstan.server.cluster;

import org.jspecify.annotations.NullMarked;
