/**
 * The Capstan server. {@code Main} is its command line, and each subpackage is one of its parts:
 *
 * <ul>
 *   <li>{@code frontend} serves clients: gRPC, HTTP, the etcd port and the console.
 *   <li>{@code coordinator} admits, routes and executes their requests, including transactions.
 *   <li>{@code strong} replicates the shards of STRONG keyspaces with Raft.
 *   <li>{@code eventual} replicates the slices of EVENTUAL keyspaces with quorums, and repairs
 *       them.
 *   <li>{@code core} holds the deterministic state machines of both, without I/O, clocks or
 *       threads.
 *   <li>{@code cluster} manages membership, placement, resharding, upgrades and recovery.
 *   <li>{@code storage} keeps rows on disk.
 *   <li>{@code transport} provides the gRPC server and the connections between nodes.
 *   <li>{@code security} authenticates and authorizes callers.
 *   <li>{@code observability} provides logs, metrics and traces.
 *   <li>{@code node} configures, wires, starts and stops all of these.
 * </ul>
 *
 * <p>To follow a STRONG put, read {@code PipelineStream}, {@code Coordinator}, {@code StrongShard}
 * and its {@code WriteBatcher}, and then, after the Raft log, {@code ShardApplier} and {@code
 * RocksRowStore}.
 */
@NullMarked
package io.capstan.server;

import org.jspecify.annotations.NullMarked;
