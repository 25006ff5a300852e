package io.capstan.server.metadata;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.scheduling.DiskStalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The source of newer cluster metadata for a coordinator whose slice placement is stale. An
 * operation that a replica rejected with EPOCH_STALE waits here, for at most 100 ms and two round
 * trips, before it is retried. A node syncs a state before adopting it, so the wait is longer on a
 * slow disk: a retry would otherwise arrive with a still later epoch. Thread-safe.
 */
public final class Placements {
  private static final Duration WAIT_TIMEOUT = Duration.ofMillis(100);

  /** The number of timeouts that an operation may wait while the disk is slow. */
  private static final int SLOW_DISK_WAITS = 100;

  private final MembershipView view;
  private final DiskStalls disk;
  private final Executor workers;
  private final Timers timers;
  private final AtomicLong refusals = new AtomicLong();

  /** Times out on the system's timers, and resumes waiting operations on {@code workers}. */
  public Placements(MembershipView view, Executor workers) {
    this(view, workers, new DiskStalls(), Timers.system());
  }

  /** Times out on {@code timers}, and resumes waiting operations on {@code workers}. */
  public Placements(MembershipView view, Executor workers, DiskStalls disk, Timers timers) {
    this.view = view;
    this.disk = disk;
    this.workers = workers;
    this.timers = timers;
  }

  /** Records that a replica rejected a request because it knows a newer placement. */
  public void refused() {
    refusals.incrementAndGet();
  }

  public long refusals() {
    return refusals.get();
  }

  public ClusterState now() {
    return view.get();
  }

  /** Returns a state newer than the given epoch, or the current state after a short timeout. */
  public CompletionStage<ClusterState> after(long epoch) {
    // The wait below times out if the fetch fails.
    Futures.ignoreFailure(view.fetched(epoch + 1));
    return withTimeout(view.reached(epoch + 1), epoch + 1);
  }

  /** Fetches the epoch from other members, or returns the current state after a short timeout. */
  public CompletionStage<ClusterState> fetched(long epoch) {
    return withTimeout(view.fetched(epoch), epoch);
  }

  private CompletionStage<ClusterState> withTimeout(
      CompletionStage<ClusterState> later, long epoch) {
    CompletableFuture<ClusterState> result = later.toCompletableFuture().copy();
    if (!result.isDone()) {
      expire(result, epoch, SLOW_DISK_WAITS);
    }
    return result.thenApplyAsync(state -> state, workers);
  }

  private void expire(CompletableFuture<ClusterState> result, long epoch, int waitsLeft) {
    timers.schedule(
        view.plusRoundTrips(WAIT_TIMEOUT, waitsLeft == SLOW_DISK_WAITS ? 2 : 0),
        () -> {
          boolean servesSlowly = !disk.latency().isZero() && !disk.hasSteppedAside();
          if (servesSlowly && waitsLeft > 1 && !result.isDone() && view.get().epoch() < epoch) {
            expire(result, epoch, waitsLeft - 1);
          } else {
            result.complete(view.get());
          }
        });
  }
}
