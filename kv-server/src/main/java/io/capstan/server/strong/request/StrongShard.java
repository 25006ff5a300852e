package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.GroupStatus;
import io.capstan.v1.Level;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * This node's replica of one STRONG shard, providing writes and read points at each consistency
 * level.
 *
 * <p>It holds no rows: the caller obtains a {@link ReadPoint} and then reads from the store.
 * Thread-safe. Only {@link #close} and {@link #status} block.
 */
public final class StrongShard implements ShardLog, AutoCloseable {
  private static final long NANOS_PER_MICRO = 1000;

  /** The longest wait after idleness for a bound that only its receipt needs. */
  private static final Duration RECEIPT_WAIT_MAX = Duration.ofMillis(250);

  private final GroupReplica group;
  private final WriteBatcher batcher;
  private final LeaderReads reads;
  private final FollowerChecks checks;
  private final Staleness staleness;
  private final FreshnessDemand demand;
  private final ReplicaRuntime runtime;

  private StrongShard(
      GroupReplica group,
      WriteBatcher batcher,
      LeaderReads reads,
      FollowerChecks checks,
      ReplicaRuntime runtime) {
    this.group = group;
    this.batcher = batcher;
    this.reads = reads;
    this.checks = checks;
    this.staleness = new Staleness(runtime.ticker(), runtime.clock());
    this.demand = new FreshnessDemand(runtime.ticker(), runtime.timers(), runtime.replies());
    this.runtime = runtime;
  }

  /**
   * Starts a shard on a Raft group whose entries are {@code ShardEntry}s. The replica serves no
   * local reads until it has caught up with its state from before the restart (reads.md R13).
   */
  public static StrongShard start(
      GroupReplica group,
      PeerTerms peers,
      PeerFreshness leaders,
      String clusterId,
      ShardSettings settings,
      ReplicaRuntime runtime) {
    group.regainLog(); // must come first: throws if the replica is stopping
    WriteBatcher batcher =
        WriteBatcher.start(Long.toUnsignedString(group.lineage()), group, settings, runtime);
    LeaderReads reads = new LeaderReads(group, batcher, peers, clusterId, settings, runtime);
    FollowerChecks checks = new FollowerChecks(group, leaders, clusterId, settings, runtime);
    return new StrongShard(group, batcher, reads, checks, runtime);
  }

  @Override
  public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    return batcher.write(command, deadlineNanos);
  }

  @Override
  public CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace) {
    if (group.leads()) {
      return reads.confirmThroughLog(deadlineNanos, keyspace);
    }
    String leader = group.leaderNodeId();
    return CompletableFuture.failedFuture(
        CapstanException.of(
                Failure.NOT_CAUGHT_UP,
                "a row may have expired, and only the shard's leader can confirm that: "
                    + (leader.isEmpty()
                        ? "there is no leader; start nodes until a majority is running"
                        : "ask node " + leader))
            .withTryNode(leader));
  }

  @Override
  public CompletionStage<ReadPoint> readPoint(
      Level level, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
    long start = runtime.ticker().nanos();
    return timed(point(level, floorIndex, boundMillis, start, deadlineNanos, keyspace), start);
  }

  @Override
  public CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
    long start = runtime.ticker().nanos();
    String leader = group.leaderNodeId();
    boolean follows = !leader.isEmpty() && !leader.equals(group.nodeId());
    return timed(
        follows ? checks.confirm(keyspace) : reads.confirm(deadlineNanos, keyspace), start);
  }

  @Override
  public CapstanException redirect(String reason) {
    return checks.redirect(reason);
  }

  private CompletionStage<ReadPoint> timed(CompletionStage<ReadPoint> read, long start) {
    return read.thenApply(
        point -> point.withWaitedMicros((runtime.ticker().nanos() - start) / NANOS_PER_MICRO));
  }

  private CompletionStage<ReadPoint> point(
      Level level,
      long floorIndex,
      long boundMillis,
      long start,
      long deadlineNanos,
      int keyspace) {
    return switch (level) {
      case LEVEL_STRONG -> reads.confirm(deadlineNanos, keyspace);
      case LEVEL_SESSION ->
          floorIndex == FLOOR_READ_STRONG
              ? reads.confirm(deadlineNanos, keyspace)
              : session(floorIndex, start, deadlineNanos, keyspace);
      case LEVEL_BOUNDED -> bounded(boundMillis, deadlineNanos, keyspace);
      case LEVEL_EVENTUAL -> local();
      default -> refuse(Failure.INVALID_ARGUMENT, "the read's level is " + level);
    };
  }

  private CompletionStage<ReadPoint> session(
      long floorIndex, long start, long deadlineNanos, int keyspace) {
    CapstanException stalled = group.stallError(Failure.NOT_CAUGHT_UP);
    if (stalled != null) {
      return CompletableFuture.failedFuture(stalled);
    }
    if (group.applied().index() >= floorIndex && group.catchUpError() == null) {
      return local();
    }
    long timeout = Math.min(deadlineNanos - start, checks.catchUpNanos());
    return group
        .awaitApplied(floorIndex, start + timeout, keyspace)
        .thenCompose(applied -> local());
  }

  private CompletionStage<ReadPoint> bounded(long boundMillis, long deadlineNanos, int keyspace) {
    group.readers().recordRead(); // also if the read is refused
    demand.request();
    if (isWithin(stalenessBoundMillis(), boundMillis) || group.leads()) {
      return boundedNow(boundMillis, deadlineNanos, keyspace);
    }
    return awaitFirstProof(Duration.ofNanos(checks.catchUpNanos()), deadlineNanos)
        .thenCompose(waited -> boundedNow(boundMillis, deadlineNanos, keyspace));
  }

  private static boolean isWithin(OptionalLong bound, long limitMillis) {
    return bound.isPresent() && bound.getAsLong() <= limitMillis;
  }

  private CompletionStage<ReadPoint> boundedNow(
      long boundMillis, long deadlineNanos, int keyspace) {
    OptionalLong bound = stalenessBoundMillis();
    if (isWithin(bound, boundMillis)) {
      return local();
    }
    if (group.leads()) {
      return reads.confirm(deadlineNanos, keyspace);
    }
    String description = bound.isPresent() ? bound.getAsLong() + " ms" : "not known";
    return refuse(
        Failure.BOUND_NOT_MET,
        "staleness of this replica: " + description + ", requested bound " + boundMillis + " ms");
  }

  private CompletionStage<ReadPoint> local() {
    group.readers().recordRead();
    CapstanException stopped = group.stopped();
    CapstanException refusal = stopped == null ? group.catchUpError() : stopped;
    if (refusal == null) {
      refusal = group.stallError(Failure.NOT_CAUGHT_UP);
    }
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    return CompletableFuture.completedFuture(
        new ReadPoint(
            group.applied().index(),
            group.term(),
            group.leads(),
            List.of(group.nodeId()),
            ReadPoint.Path.LOCAL,
            stalenessBoundMillis(),
            0));
  }

  @Override
  public CompletionStage<Long> refreshStalenessBound(long deadlineNanos) {
    long start = runtime.ticker().nanos();
    demand.request();
    return awaitFirstProof(RECEIPT_WAIT_MAX, deadlineNanos)
        .thenApply(waited -> (runtime.ticker().nanos() - start) / NANOS_PER_MICRO);
  }

  private CompletionStage<Void> awaitFirstProof(Duration limit, long deadlineNanos) {
    return group.leaderNodeId().isEmpty()
        ? CompletableFuture.completedFuture(null)
        : demand.awaitFirstProof(limit, deadlineNanos);
  }

  @Override
  public void requestFreshness() {
    demand.request();
  }

  /** Sets the listener that is called when this replica starts to need freshness probes. */
  public void onFreshnessDemand(Runnable listener) {
    demand.onStart(listener);
  }

  /**
   * Returns the maximum staleness of this replica's rows, or empty if not yet known. The bound of a
   * healthy replica also grows unless it is {@linkplain #requestFreshness requested}.
   */
  public OptionalLong stalenessBoundMillis() {
    return staleness.boundMillis();
  }

  @Override
  public long visibleIndex() {
    return group.visibleIndex();
  }

  @Override
  public long appliedIndex() {
    return group.applied().index();
  }

  @Override
  public Wait writeWait() {
    return group.progress();
  }

  @Override
  public Wait readWait(long floorIndex) {
    boolean onlyUnapplied =
        floorIndex > 0
            && floorIndex <= group.committedIndex()
            && floorIndex > group.applied().index();
    return onlyUnapplied ? Wait.APPLY : reads.waits();
  }

  /** Returns the replica's status for operators. Reads the log size from disk. */
  public GroupStatus status() {
    return group.status();
  }

  public WriteBatcher batcher() {
    return batcher;
  }

  public LeaderReads reads() {
    return reads;
  }

  /** Returns the underlying Raft group, which is closed by its host. */
  public GroupReplica group() {
    return group;
  }

  FreshnessDemand demand() {
    return demand;
  }

  /** Records that the rows are at least as recent as the mark. */
  void proved(Staleness.Mark mark) {
    staleness.proved(mark);
    demand.proved();
  }

  Staleness staleness() {
    return staleness;
  }

  /** Rejects queued writes. The Raft group keeps running until its host closes. */
  @Override
  public void close() {
    batcher.close();
  }

  private static <T> CompletionStage<T> refuse(Failure failure, String message) {
    return CompletableFuture.failedFuture(CapstanException.of(failure, message));
  }
}
