package io.capstan.server.coordinator;

import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.MembershipView;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The coordinator's view of replica placement, with a signal for when replicas know a newer one.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class Placements {
  private static final Duration WAIT_TIMEOUT = Duration.ofMillis(100);

  private final MembershipView view;
  private final Executor workers;
  private final Executor late;
  private final AtomicLong refusals = new AtomicLong();

  /**
   * Creates a view that uses the JDK's shared timer for timeouts.
   *
   * @param workers the executor that resumes operations after waiting for a newer placement
   */
  public Placements(MembershipView view, Executor workers) {
    this(
        view,
        workers,
        CompletableFuture.delayedExecutor(WAIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
  }

  /** Creates a view that uses the given scheduler for timeouts. */
  public Placements(MembershipView view, Executor workers, ScheduledExecutorService timers) {
    this(
        view,
        workers,
        task -> {
          var unused = timers.schedule(task, WAIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        });
  }

  /**
   * Creates a view.
   *
   * @param late runs each task after the wait timeout
   */
  private Placements(MembershipView view, Executor workers, Executor late) {
    this.view = view;
    this.workers = workers;
    this.late = late;
  }

  /** Records that a replica rejected a request because it knows a newer placement. */
  public void refused() {
    refusals.incrementAndGet();
  }

  /** Returns the number of calls to {@link #refused}. */
  long refusals() {
    return refusals.get();
  }

  ClusterState now() {
    return view.get();
  }

  /** Returns a state newer than the given epoch, or the current state after a short timeout. */
  CompletionStage<ClusterState> after(long epoch) {
    var unused = view.fetched(epoch + 1);
    return inTime(view.reached(epoch + 1));
  }

  /**
   * Fetches the given epoch from other members. Falls back to the current state after a short
   * timeout.
   */
  CompletionStage<ClusterState> fetched(long epoch) {
    return inTime(view.fetched(epoch));
  }

  private CompletionStage<ClusterState> inTime(CompletionStage<ClusterState> later) {
    CompletableFuture<ClusterState> known = later.toCompletableFuture().copy();
    if (!known.isDone()) {
      late.execute(() -> known.complete(view.get()));
    }
    return known.thenApplyAsync(state -> state, workers);
  }
}
