/**
 * Replication of STRONG keyspaces, whose rows are divided among shards with one Raft group each. A
 * write passes through three subpackages:
 *
 * <ol>
 *   <li>{@code request} batches commands into log entries. It also finds the log position at which
 *       a read may be served. Start reading at {@link
 *       io.capstan.server.strong.request.StrongShard}.
 *   <li>{@code raft} replicates the entries with Apache Ratis, which no other package imports.
 *   <li>{@code apply} applies committed entries to the row store, using the pure state machine in
 *       {@code io.capstan.server.core}, and reads the rows.
 * </ol>
 *
 * <p>The others support that path:
 *
 * <ul>
 *   <li>{@code log} has the settings and the runtime that the three share. The contract between
 *       {@code raft} and {@code apply} is in {@code io.capstan.server.log}.
 *   <li>{@code scheduling} has the executors and timeouts that all shards share.
 *   <li>{@code shard} opens this node's replicas and maintains them: snapshots, log truncation and
 *       consistency checks.
 *   <li>{@code migration} moves slices between shards during a split or merge.
 * </ul>
 */
@NullMarked
package io.capstan.server.strong;

import org.jspecify.annotations.NullMarked;
