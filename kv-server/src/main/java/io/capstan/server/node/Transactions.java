package io.capstan.server.node;

import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.coordinator.snapshot.LocalSnapshots;
import io.capstan.server.coordinator.snapshot.SnapshotCoordinator;
import io.capstan.server.coordinator.snapshot.SnapshotParticipant;
import io.capstan.server.coordinator.strong.StrongOperations;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.coordinator.transaction.Participant;
import io.capstan.server.coordinator.transaction.Resolver;
import io.capstan.server.coordinator.transaction.RunningAttempts;
import io.capstan.server.coordinator.transaction.TransactionCoordinator;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.request.LockHolders;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.KeyspaceCommands;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.transport.ReplicaPeers;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The wiring of transactions across STRONG shards, of the reads that wait for their locks, and of
 * snapshot reads.
 *
 * @param leaders sends commands to the shards' leaders
 * @param resolver finishes transactions that their coordinators have left unresolved
 */
record Transactions(
    LockWaits lockWaits,
    StrongReads reads,
    LeaderCalls leaders,
    Resolver resolver,
    TransactionCoordinator coordinator,
    SnapshotParticipant readViews,
    LocalSnapshots localSnapshots,
    SnapshotCoordinator snapshots,
    StrongOperations operations) {
  static Transactions of(
      Seams seams,
      String id,
      MembershipView view,
      LocalShards shards,
      ReplicaPeers links,
      DiskGuard disk,
      ReplicaRuntime runtime) {
    Executor workers = runtime.replies();
    InstantSource shardTime = () -> Instant.ofEpochMilli(runtime.shardClock().millis());
    LockWaits lockWaits =
        new LockWaits(
            seams.ticker(),
            seams.timers(),
            workers,
            runtime.roundTrips(),
            new LockHolders(shards::leader, shardTime));
    StrongReads reads = new StrongReads(id, workers, shardTime, seams.timers(), lockWaits);
    Leaders known = new Leaders(id, shards::leader, runtime.roundTrips());
    RunningAttempts running = new RunningAttempts();
    Participant participant =
        new Participant(
            shards::replica, known, running, lockWaits, disk, shardTime, seams.timers(), workers);
    LongSupplier randomIds = runtime.random()::nextLong;
    var readViews =
        new SnapshotParticipant(
            view,
            shards::replica,
            known,
            disk::writesAllowed,
            seams.ticker(),
            seams.timers(),
            workers,
            randomIds);
    var local = new KeyspaceCommands(view, readViews.orElse(participant), seams.timers(), workers);
    LeaderCalls leaders = new LeaderCalls(id, view, shards::leader, local, links, runtime);
    Resolver resolver = new Resolver(view, shards::replica, known, leaders, seams.ticker());
    TransactionCoordinator coordinator =
        new TransactionCoordinator(
            known,
            seams.substitutes().transactionCalls(leaders),
            running,
            resolver,
            lockWaits,
            seams.ticker(),
            seams.random().nextLong());
    var localSnapshots =
        new LocalSnapshots(shards::replica, known, seams.ticker(), seams.timers(), workers);
    var snapshots =
        new SnapshotCoordinator(
            known,
            seams.substitutes().transactionCalls(leaders),
            localSnapshots,
            shardTime,
            seams.ticker(),
            seams.timers(),
            randomIds);
    var operations =
        new StrongOperations(
            id, shards::replica, reads, lockWaits, coordinator, snapshots, seams.ticker());
    return new Transactions(
        lockWaits,
        reads,
        leaders,
        resolver,
        coordinator,
        readViews,
        localSnapshots,
        snapshots,
        operations);
  }

  /** Executes a request from another node. The stage never fails. */
  CompletionStage<ReplicaAnswer> answer(ReplicaRequest request) {
    return leaders.answer(request);
  }

  /** Cleans up after failed requests. Called every second, on a worker. */
  void sweep() {
    resolver.sweep();
  }

  void watch(Metrics metrics) {
    metrics.count(Metric.REQUEST_COALESCED, reads::coalesced);
    coordinator.watch(metrics);
    metrics.watch(Metric.SNAPSHOT_READ_PINS, readViews::readViews);
    metrics.count(Metric.SNAPSHOT_READ_PAUSES, readViews::pauses);
    metrics.count(Metric.SNAPSHOT_READ_LOCAL, localSnapshots::served);
  }
}
