package io.capstan.server.cluster.status;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Notifies the health service and waiting callers as soon as the node's readiness changes.
 *
 * <p>Components call {@link #recheck} after an event that can affect readiness, such as an
 * election. Housekeeping calls it too, for conditions that have no event.
 *
 * <p>Thread-safe; never blocks.
 */
public final class Readiness {
  private final Executor serial;
  private final ScheduledExecutorService timer;
  private final AtomicBoolean queued = new AtomicBoolean();
  private final List<Consumer<Boolean>> listeners = new CopyOnWriteArrayList<>();
  private volatile Runnable check = () -> {};

  /** Completed exactly if the node was ready at the last check. Replaced on {@link #serial}. */
  private volatile CompletableFuture<Void> ready = new CompletableFuture<>();

  /** Runs checks on {@code serial}, which must run one task at a time. */
  public Readiness(Executor serial, ScheduledExecutorService timer) {
    this.serial = serial;
    this.timer = timer;
  }

  /** Adds a listener, which receives the result of every later check. */
  public void listen(Consumer<Boolean> listener) {
    listeners.add(listener);
  }

  /** Starts checking; earlier events are covered by the first check. */
  public void start(BooleanSupplier isReady, Consumer<Boolean> health) {
    listen(health);
    check =
        () -> {
          boolean now = isReady.getAsBoolean();
          listeners.forEach(listener -> listener.accept(now));
          if (now) {
            ready.complete(null);
          } else if (ready.isDone()) {
            ready = new CompletableFuture<>();
          }
        };
    recheck();
  }

  /** Schedules a check. Events that arrive before it runs share it. */
  public void recheck() {
    if (queued.compareAndSet(false, true)) {
      serial.execute(() -> {
        queued.set(false);
        check.run();
      });
    }
  }

  /** Returns a stage that completes when the node is ready, or after the timeout. */
  CompletionStage<Void> await(Duration timeout) {
    CompletableFuture<Void> elapsed = new CompletableFuture<>();
    var unused =
        timer.schedule(() -> elapsed.complete(null), timeout.toNanos(), TimeUnit.NANOSECONDS);
    // Unlike a copy, anyOf unlinks a caller that timed out, so callers cannot pile up.
    return CompletableFuture.anyOf(ready, elapsed).thenApply(either -> null);
  }
}
