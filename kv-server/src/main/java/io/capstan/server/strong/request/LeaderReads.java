package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.server.log.LogPosition;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.server.strong.log.ReadMode;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.Leadership;
import io.capstan.server.strong.scheduling.QueueLimit;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads at the leader of a shard.
 *
 * <p>A read waits for a round of leadership confirmation (a "term check", a variant of ReadIndex;
 * reads.md R1) that began after the read arrived. {@link RoundQueue} decides when rounds begin. If
 * a round times out while this replica still considers itself the leader, its reads are retried
 * once through the log (R2), within their deadlines.
 *
 * <p>A round first contacts only the majority that confirmed the previous round. If every majority
 * is distant, it contacts all voters, so that the nearest live ones decide it. Thread-safe; never
 * blocks.
 */
public final class LeaderReads {
  /** The number of a round's reads served by one task. Their responses are flushed together. */
  private static final int READS_PER_TASK = 64;

  /**
   * The first round of each such period contacts all voters to rediscover the fastest ones. All
   * shards use the same periods, so they tend to choose the same voters and share requests.
   */
  private static final long CHOICE_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final GroupReplica group;
  private final WriteBatcher batcher;
  private final PeerTerms peers;
  private final String clusterId;
  private final ShardSettings settings;
  private final ReplicaRuntime runtime;

  private final RoundQueue<Read> rounds;
  private final ReadWaits waits;

  private volatile Set<String> preferred = Set.of();
  private volatile long choicePeriod;

  public LeaderReads(
      GroupReplica group,
      WriteBatcher batcher,
      PeerTerms peers,
      String clusterId,
      ShardSettings settings,
      ReplicaRuntime runtime) {
    this.group = group;
    this.batcher = batcher;
    this.peers = peers;
    this.clusterId = clusterId;
    this.settings = settings;
    this.runtime = runtime;
    this.rounds = new RoundQueue<>(settings, runtime, group::roundTripNanos, this::begin);
    this.waits = new ReadWaits(group, settings.readMode() == ReadMode.BARRIER, runtime.ticker());
  }

  ReadWaits waits() {
    return waits;
  }

  /**
   * Confirms that this replica was the leader at some point after the call, and that it has applied
   * every write acknowledged before the call. A caller that must not block may be resumed on an
   * event loop.
   *
   * @return the read point; failures are always definite: NOT_LEADER, UNAVAILABLE, OVERLOADED or
   *     REPLICA_FAILED
   */
  public CompletionStage<ReadPoint> confirm(long deadlineNanos, int keyspace) {
    if (settings.readMode() == ReadMode.BARRIER) {
      return confirmThroughLog(deadlineNanos, keyspace);
    }
    return confirmByTerm(deadlineNanos, keyspace);
  }

  /**
   * Performs {@link #confirm} through a log entry, which carries this node's clock
   * (state-machine.md R9).
   */
  CompletionStage<ReadPoint> confirmThroughLog(long deadlineNanos, int keyspace) {
    Read read = new Read(deadlineNanos, keyspace);
    throughLog(read);
    return read.promise();
  }

  /**
   * Performs {@link #confirm} with a term check regardless of the read mode. Intended for periodic
   * callers, which would otherwise fill the log of an idle shard.
   */
  CompletionStage<ReadPoint> confirmByTerm(long deadlineNanos) {
    return confirmByTerm(deadlineNanos, QueueLimit.NO_KEYSPACE);
  }

  private CompletionStage<ReadPoint> confirmByTerm(long deadlineNanos, int keyspace) {
    Read read = new Read(deadlineNanos, keyspace);
    return rounds.offer(read, keyspace)
        ? read.promise()
        : CompletableFuture.failedFuture(rounds.full());
  }

  private void begin(List<Read> reads) {
    TermRound round;
    try {
      round = new TermRound(group.leadership(), newRequest(), peers, runtime.scheduler().alarms());
      long now = runtime.ticker().nanos();
      long timeout = settings.termCheckTimeout().toNanos() + runtime.roundTrips().longestNanos();
      round.ask(group.peerId(), preferredAt(now), now, timeout);
    } catch (RuntimeException failure) {
      runtime.replies().execute(() -> refuse(reads, CapstanException.from(failure)));
      return;
    }
    waits.roundBegan();
    round
        .confirmed()
        .thenAccept(confirmed -> {
          waits.roundEnded(round.awaited());
          finishSoon(round, reads, confirmed);
        });
  }

  /** Finishes in a new task, because a single-voter round completes at once and would recurse. */
  private void finishSoon(TermRound round, List<Read> reads, boolean confirmed) {
    Runnable finish = () -> finish(round, reads, confirmed);
    boolean needsWorker = false;
    for (Read read : reads) {
      needsWorker |= read.mayBlock();
    }
    if (needsWorker || !LoopTasks.offer(reads.size(), finish)) {
      runtime.scheduler().completions().add(reads.size(), finish);
    }
  }

  private Set<String> preferredAt(long now) {
    if (now / CHOICE_PERIOD_NANOS != choicePeriod) {
      choicePeriod = now / CHOICE_PERIOD_NANOS;
      return Set.of();
    }
    return PipelinePolicy.isDistant(group.roundTripNanos()) ? Set.of() : preferred;
  }

  private void refuse(List<Read> reads, CapstanException refusal) {
    rounds.finished();
    reads.forEach(read -> read.fail(refusal));
  }

  private TermCheckRequest newRequest() {
    return TermCheckRequest.newBuilder()
        .setClusterId(clusterId)
        .setFrom(group.nodeId())
        .setNonce(runtime.random().nextLong())
        .addGroups(group.lineage())
        .build();
  }

  private void finish(TermRound round, List<Read> reads, boolean confirmed) {
    if (confirmed) {
      runtime.events().readsConfirmed(reads.size());
    } else {
      runtime.events().readsNotConfirmed(reads.size());
    }
    preferred = round.agreeing();
    rounds.finished();
    // Flushes run in order, so the next checks of this task's shards leave before the reads run.
    Flushes.soon(() -> releaseInBatches(round, reads, confirmed));
  }

  private void releaseInBatches(TermRound round, List<Read> reads, boolean confirmed) {
    for (int from = READS_PER_TASK; from < reads.size(); from += READS_PER_TASK) {
      List<Read> part = reads.subList(from, Math.min(reads.size(), from + READS_PER_TASK));
      runtime.replies().execute(() -> release(round, part, confirmed));
    }
    release(round, reads.subList(0, Math.min(reads.size(), READS_PER_TASK)), confirmed);
  }

  private void release(TermRound round, List<Read> reads, boolean confirmed) {
    boolean leads = group.leads(round.leadership().term());
    if (!leads) {
      reads.forEach(read -> read.fail(deposed()));
    } else if (confirmed) {
      List<String> replicas = round.replicas();
      reads.forEach(read -> awaitApplied(round.leadership(), replicas, read));
    } else {
      reads.forEach(this::throughLog);
    }
  }

  private void awaitApplied(Leadership leadership, List<String> replicas, Read read) {
    group
        .awaitApplied(leadership.committed(), read.deadlineNanos(), read.keyspace())
        .whenComplete((applied, failure) ->
            read.settle(
                () ->
                    point(applied.index(), leadership.term(), replicas, ReadPoint.Path.TERM_CHECK),
                failure));
  }

  private void throughLog(Read read) {
    CapstanException refusal = group.refusal();
    if (refusal != null) {
      read.fail(refusal);
      return;
    }
    batcher
        .barrier(read.deadlineNanos(), read.keyspace())
        .whenComplete((position, failure) -> read.settle(() -> logPoint(position), failure));
  }

  private ReadPoint logPoint(LogPosition position) {
    return point(position.index(), position.term(), List.of(group.nodeId()), ReadPoint.Path.LOG);
  }

  private static ReadPoint point(
      long index, long term, List<String> replicas, ReadPoint.Path path) {
    return new ReadPoint(index, term, true, replicas, path, OptionalLong.of(0), 0);
  }

  private CapstanException deposed() {
    CapstanException refusal = group.refusal();
    return refusal != null
        ? refusal
        : CapstanException.of(
            Failure.UNAVAILABLE,
            "group " + group.lineage() + " changed its term while the read was confirmed");
  }

  /** A waiting read. If it began on a thread that may block, so may its continuation. */
  private record Read(
      long deadlineNanos, int keyspace, CompletableFuture<ReadPoint> promise, boolean mayBlock) {
    Read(long deadlineNanos, int keyspace) {
      this(deadlineNanos, keyspace, new CompletableFuture<>(), Threads.mayBlock());
    }

    void settle(Supplier<ReadPoint> point, @Nullable Throwable failure) {
      if (failure == null) {
        promise.complete(point.get());
      } else {
        fail(failure);
      }
    }

    void fail(Throwable failure) {
      promise.completeExceptionally(definite(failure));
    }

    /** Maps NOT_CAUGHT_UP to UNAVAILABLE, the error for any STRONG read that times out. */
    private static Throwable definite(Throwable failure) {
      Throwable cause = Futures.unwrap(failure);
      boolean timedOut =
          cause instanceof CapstanException error && error.failure() == Failure.NOT_CAUGHT_UP;
      return timedOut
          ? CapstanException.of(Failure.UNAVAILABLE, "the leader is behind: " + cause.getMessage())
          : cause;
    }
  }
}
