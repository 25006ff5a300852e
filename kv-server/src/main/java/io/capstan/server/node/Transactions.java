package io.capstan.server.node;

import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.coordinator.transaction.Participant;
import io.capstan.server.coordinator.transaction.Resolver;
import io.capstan.server.coordinator.transaction.RunningAttempts;
import io.capstan.server.coordinator.transaction.TransactionCoordinator;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.transport.ReplicaLinks;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The wiring of transactions across STRONG shards, and of the reads that wait for their locks.
 *
 * @param leaders sends commands to the shards' leaders
 * @param resolver finishes transactions that their coordinators have left unresolved
 */
record Transactions(
    LockWaits lockWaits,
    StrongReads reads,
    LeaderCalls leaders,
    Resolver resolver,
    TransactionCoordinator coordinator) {
  static Transactions of(
      Seams seams,
      Membership cluster,
      LocalShards shards,
      ReplicaLinks links,
      DiskGuard disk,
      ReplicaRuntime runtime,
      NodeThreads threads) {
    InstantSource shardTime = () -> Instant.ofEpochMilli(runtime.shardClock().millis());
    LockWaits lockWaits = new LockWaits(seams.ticker(), seams.timers(), threads.workers());
    StrongReads reads =
        new StrongReads(cluster.id(), threads.workers(), shardTime, seams.timers(), lockWaits);
    Leaders known = new Leaders(cluster.id(), shards::leader);
    RunningAttempts running = new RunningAttempts();
    Participant participant =
        new Participant(
            shards::replica,
            known,
            running,
            lockWaits,
            disk,
            shardTime,
            seams.timers(),
            threads.workers());
    LeaderCalls leaders =
        new LeaderCalls(cluster.id(), cluster.view(), shards::leader, participant, links, runtime);
    Resolver resolver =
        new Resolver(cluster.view(), shards::replica, known, leaders, seams.ticker());
    TransactionCoordinator coordinator =
        new TransactionCoordinator(
            known,
            seams.substitutes().transactionCalls(leaders),
            running,
            resolver,
            lockWaits,
            seams.ticker(),
            seams.random().nextLong());
    return new Transactions(lockWaits, reads, leaders, resolver, coordinator);
  }

  void watch(Metrics metrics) {
    metrics.count(Metric.REQUEST_COALESCED, reads::coalesced);
    coordinator.watch(metrics);
  }
}
