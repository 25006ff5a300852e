package io.capstan.server.strong.request;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The demand for one replica's staleness bound, which decides whether the replica is probed.
 *
 * <p>A period of demand starts with a request and ends {@link #LINGER} after the last one. Reads
 * wait for a proof only at the start of a period, so a partitioned replica does not delay every
 * read. Thread-safe; never blocks.
 */
final class FreshnessDemand {
  static final Duration LINGER = Duration.ofSeconds(10);

  private final Ticker ticker;
  private final ScheduledExecutorService timers;
  private final Executor replies;
  private final AtomicReference<@Nullable Period> current = new AtomicReference<>();
  private volatile long requestedNanos;
  private volatile Runnable listener = () -> {};

  private record Period(long startNanos, CompletableFuture<Void> firstProof) {}

  /** Creates an idle instance. Waits end on {@code replies}. */
  FreshnessDemand(Ticker ticker, ScheduledExecutorService timers, Executor replies) {
    this.ticker = ticker;
    this.timers = timers;
    this.replies = replies;
  }

  /** Sets the listener that is called when a period starts. It must not block. */
  void onStart(Runnable listener) {
    this.listener = listener;
  }

  /** Starts or extends a period of demand. */
  void request() {
    long now = ticker.nanos();
    requestedNanos = now;
    if (current.get() == null
        && current.compareAndSet(null, new Period(now, new CompletableFuture<>()))) {
      listener.run();
    }
  }

  boolean isActive() {
    return current.get() != null;
  }

  /** Ends the period if there has been no recent request. */
  void expire() {
    Period period = current.get();
    if (period != null && ticker.nanos() - requestedNanos > LINGER.toNanos()) {
      current.compareAndSet(period, null);
    }
  }

  /** Releases the reads that wait for the period's first proof. */
  void proved() {
    Period period = current.get();
    if (period != null && !period.firstProof().isDone()) {
      replies.execute(() -> period.firstProof().complete(null));
    }
  }

  /**
   * Returns a future that completes once the period has a proof or is older than {@code limit}. The
   * wait takes at most half the time until the deadline, which leaves time to try another replica.
   */
  CompletableFuture<Void> awaitFirstProof(Duration limit, long deadlineNanos) {
    Period period = current.get();
    if (period == null || period.firstProof().isDone()) {
      return CompletableFuture.completedFuture(null);
    }
    long now = ticker.nanos();
    long nanos = Math.min(period.startNanos() - now + limit.toNanos(), (deadlineNanos - now) / 2);
    if (nanos <= 0) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> wait = period.firstProof().copy();
    Future<?> timeout =
        timers.schedule(
            () -> replies.execute(() -> wait.complete(null)), nanos, TimeUnit.NANOSECONDS);
    return wait.thenRun(() -> timeout.cancel(false));
  }
}
