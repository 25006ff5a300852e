package io.capstan.server.coordinator.transaction;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.transaction.CommitRun;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.apply.PendingTransactions;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The background stages of attempts: resolving intents and forgetting commit records, whether this
 * node coordinated the attempt or its coordinator has failed. Thread-safe; never blocks.
 */
public final class Resolver {
  /** The time since a sweep first saw a record, after which the next sweep recovers it. */
  private static final long RECOVER_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  /** The time after which a recovery has evidently failed. */
  private static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(2500);

  /**
   * The timeout of one stage, which allows for slow disks. A later sweep repeats a stage that
   * fails.
   */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int FORGOTTEN_PER_COMMAND_MAX = 4096;

  private final Supplier<ClusterState> cluster;
  private final IntFunction<@Nullable ShardReplica> replicas;
  private final Leaders leaders;
  private final ShardCalls shards;
  private final Ticker ticker;
  private final Map<Integer, BlockingQueue<AttemptId>> toForget = new ConcurrentHashMap<>();
  private final Set<CommitRun> recovering = ConcurrentHashMap.newKeySet();
  private final LongAdder recoveries = new LongAdder();

  /**
   * The ticker time at which each unfinished record was first seen, by its recovery. Guarded by
   * this.
   */
  private Map<CommitRun, Long> firstSeen = Map.of();

  /** Creates the resolver. {@code replicas} returns null for a shard not open on this node. */
  public Resolver(
      Supplier<ClusterState> cluster,
      IntFunction<@Nullable ShardReplica> replicas,
      Leaders leaders,
      ShardCalls shards,
      Ticker ticker) {
    this.cluster = cluster;
    this.replicas = replicas;
    this.leaders = leaders;
    this.shards = shards;
    this.ticker = ticker;
  }

  /** Returns the number of recoveries that this node has started. */
  public long recoveries() {
    return recoveries.sum();
  }

  /** Returns the number of intents on this node's replicas. */
  public long intents() {
    return openReplicas().mapToLong(replica -> replica.rows().transactions().locks().count()).sum();
  }

  /** Recovers the abandoned attempts in the shards that this node leads. Called every second. */
  public synchronized void sweep() {
    toForget.keySet().forEach(this::forgetNow);
    Map<CommitRun, Long> seen = new HashMap<>();
    openReplicas().forEach(replica -> sweep(replica, seen));
    firstSeen = seen;
  }

  private void sweep(ShardReplica replica, Map<CommitRun, Long> seen) {
    int shard = replica.shard().getId();
    PendingTransactions pending = replica.rows().transactions();
    List<CommitRun> unfinished =
        Stream.concat(
                pending.locks().intents().stream()
                    .map(intent -> CommitRun.recover(intent.getAttempt(), shard)),
                pending.commits().stream().map(CommitRun::recover))
            .toList();
    long distance = LockWaits.INTENT_ROUND_TRIPS * leaders.roundTrips().longestNanos();
    for (CommitRun run : unfinished) {
      long now = ticker.nanos();
      long age = now - firstSeen.getOrDefault(run, now);
      seen.put(run, now - age);
      if (age >= OVERDUE_NANOS + 2 * distance) {
        pending.locks().markOverdue(run.attempt());
      }
      if (age >= RECOVER_NANOS + distance && leaders.isLeading(shard) && recovering.add(run)) {
        recoveries.increment();
        Futures.reportFailure(finish(run).whenComplete((done, failure) -> recovering.remove(run)));
      }
    }
  }

  private Stream<ShardReplica> openReplicas() {
    return cluster.get().shards().stream()
        .flatMap(shard -> Stream.ofNullable(replicas.apply(shard.getId())));
  }

  /**
   * Runs the stages after the client's outcome. Forgetting is deferred, so that it needs no entry
   * of its own.
   */
  CompletionStage<CommitRun> finish(CommitRun run) {
    if (run.stage() == CommitRun.Stage.FORGET) {
      forgetLater(List.of(run.attempt()));
    } else if (run.stage() != CommitRun.Stage.DONE) {
      return Rounds.send(run.commands(), this::call).thenApply(run::next).thenCompose(this::finish);
    }
    return CompletableFuture.completedFuture(run);
  }

  void forgetLater(List<AttemptId> attempts) {
    attempts.forEach(attempt -> queue(attempt.getPrimary()).add(attempt));
  }

  /** Removes and returns attempts that the next command to their primary should forget. */
  List<AttemptId> takeForgettable(int primary) {
    List<AttemptId> attempts = new ArrayList<>();
    queue(primary).drainTo(attempts, FORGOTTEN_PER_COMMAND_MAX);
    return attempts;
  }

  private BlockingQueue<AttemptId> queue(int primary) {
    return toForget.computeIfAbsent(primary, shard -> new LinkedBlockingQueue<>());
  }

  private void forgetNow(int primary) {
    List<AttemptId> attempts = takeForgettable(primary);
    if (!attempts.isEmpty()) {
      // Recovery finds the commit records again if this fails.
      Futures.ignoreFailure(
          call(
              primary,
              Command.newBuilder()
                  .setTransaction(
                      TransactionCommand.newBuilder().setCleanUp(true).addAllForget(attempts))
                  .build()));
    }
  }

  /** A removed shard had neither intents nor commit records, and decides nothing any more. */
  private CompletionStage<WriteOutcome> call(int shard, Command command) {
    return cluster.get().isRetired(shard)
        ? CompletableFuture.completedFuture(Steps.NONE_YET)
        : shards.call(shard, command, ticker.nanos() + TIMEOUT_NANOS);
  }
}
