package io.capstan.server.coordinator.snapshot;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.SnapshotReply;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The attempts of one read to find a snapshot point at which its result is valid. It first delays
 * no writer, which succeeds if the rows change in at most one shard, and otherwise joins a paused
 * snapshot point. Attempts run one after another.
 *
 * @param <T> the result of the read
 */
final class SnapshotPointSearch<T> {
  private static final Duration PAUSE_LIMIT_MIN = Duration.ofMillis(20);

  /**
   * The delay per paused snapshot point that failed, such as on an intent that awaits its recovery.
   */
  private static final Duration RETRY_DELAY = Duration.ofMillis(5);

  private final ViewCalls calls;
  private final PausedSnapshotPoints paused;
  private final Set<Integer> shards;
  private final BiFunction<SnapshotPoint, ViewReader, CompletionStage<T>> read;
  private final long deadlineNanos;
  private int pivot;
  private boolean hasMovedPivot;
  private boolean lostLeader;
  private boolean hasFailedOver;
  private int pauses;

  // The findings of the current attempt.
  private final Set<Integer> changed = new ConcurrentSkipListSet<>();
  private final Set<Integer> unknownPrimaries = new ConcurrentSkipListSet<>();

  /** Creates a search. The read must not complete before all commands that it has sent. */
  SnapshotPointSearch(
      ViewCalls calls,
      PausedSnapshotPoints paused,
      Set<Integer> shards,
      int preferredPivot,
      long deadlineNanos,
      BiFunction<SnapshotPoint, ViewReader, CompletionStage<T>> read) {
    this.calls = calls;
    this.paused = paused;
    this.shards = new TreeSet<>(shards);
    this.pivot = shards.contains(preferredPivot) ? preferredPivot : Collections.min(shards);
    this.read = read;
    this.deadlineNanos = deadlineNanos;
  }

  CompletionStage<T> run() {
    long startNanos = calls.ticker().nanos();
    if (deadlineNanos - startNanos <= 0) {
      return CompletableFuture.failedFuture(noSnapshot());
    }
    SnapshotPoint point = new SnapshotPoint(calls, 1);
    return attempt(
        point,
        point.openAround(pivot, shards, deadlineNanos).thenCompose(opened -> confirm(point)),
        () -> retry(point, calls.ticker().nanos() - startNanos));
  }

  private CompletionStage<?> confirm(SnapshotPoint point) {
    return point
        .confirm(deadlineNanos)
        .whenComplete((done, failure) -> lostLeader = failure != null);
  }

  /**
   * Takes one more snapshot point after a failed confirmation, because new views find a leader's
   * successor.
   */
  private CompletionStage<T> failOver(Throwable failure) {
    if (!lostLeader || hasFailedOver || deadlineNanos - calls.ticker().nanos() <= 0) {
      return CompletableFuture.failedFuture(retryableIfExpired(failure));
    }
    hasFailedOver = true;
    return run();
  }

  private CompletionStage<T> attempt(
      SnapshotPoint point, CompletionStage<?> taken, Supplier<CompletionStage<T>> retry) {
    changed.clear();
    unknownPrimaries.clear();
    return taken
        .thenCompose(done ->
            read.apply(
                point,
                (shard, command) ->
                    point
                        .send(shard, command, deadlineNanos)
                        .thenApply(reply -> validated(shard, reply))))
        .whenComplete((result, failure) -> point.close())
        .exceptionallyCompose(failure ->
            changed.isEmpty() && unknownPrimaries.isEmpty() ? failOver(failure) : retry.get());
  }

  private SnapshotReply validated(int shard, SnapshotReply reply) {
    if (ViewRows.isValid(reply)) {
      return reply;
    }
    if (reply.getChanged()) {
      changed.add(shard);
    }
    unknownPrimaries.addAll(reply.getUnknownPrimariesList());
    throw noSnapshot();
  }

  private CompletionStage<T> retry(SnapshotPoint failed, long tookNanos) {
    if (shards.addAll(unknownPrimaries)) {
      return run();
    }
    changed.addAll(unknownPrimaries);
    if (changed.size() == 1 && !hasMovedPivot) {
      hasMovedPivot = true;
      pivot = changed.iterator().next();
      return run();
    }
    pauses++;
    long limitNanos = Math.max(PAUSE_LIMIT_MIN.toNanos(), 2 * tookNanos) * pauses;
    return paused
        .next(
            failed.leaders(),
            Duration.ofNanos(Math.min(limitNanos, failed.pauseNanosMax())),
            deadlineNanos)
        .thenCompose(point ->
            point.isEmpty()
                ? startOver()
                : attempt(point.get(), CompletableFuture.completedFuture(true), this::startOver));
  }

  private CompletionStage<T> startOver() {
    shards.addAll(unknownPrimaries);
    return calls.timers().delay(RETRY_DELAY.multipliedBy(pauses)).thenCompose(due -> run());
  }

  /** The client did not ask for the lost view, and can simply retry. */
  private static Throwable retryableIfExpired(Throwable failure) {
    return CapstanException.from(failure).failure() == Failure.SNAPSHOT_EXPIRED
        ? noSnapshot()
        : failure;
  }

  private static CapstanException noSnapshot() {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the shards could not provide a snapshot in time; try again, and check kv status if this persists");
  }
}
