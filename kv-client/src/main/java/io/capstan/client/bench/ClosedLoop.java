package io.capstan.client.bench;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop load generator with a fixed number of slots, each starting its next operation when
 * the previous one completes. A slow server therefore receives less load, so the latencies
 * understate those of an open system.
 *
 * <p>Thread-safe. An operation starts on the thread that completed the slot's previous one.
 */
public final class ClosedLoop extends Loop {
  /** A slot pauses after this many immediate failures, so as not to starve a client thread. */
  private static final int FAILURES_MAX = 8;

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Supplier<@Nullable CompletionStage<?>> operations;
  private final int inFlight;
  private final CountDownLatch busySlots;

  /**
   * Creates a loop with {@code inFlight} slots.
   *
   * @param operations starts the next operation, or returns null if there are no more
   */
  public ClosedLoop(
      Supplier<@Nullable CompletionStage<?>> operations, int inFlight, Ticker ticker) {
    super(ticker);
    this.operations = operations;
    this.inFlight = inFlight;
    this.busySlots = new CountDownLatch(inFlight);
  }

  @Override
  public void start() {
    for (int i = 0; i < inFlight; i++) {
      runSlot();
    }
  }

  @Override
  public boolean awaitIdle(long millis) throws InterruptedException {
    return busySlots.await(millis, TimeUnit.MILLISECONDS);
  }

  /** Runs operations until one does not complete immediately. Iterates to bound the stack. */
  private void runSlot() {
    int failures = 0;
    while (isRunning()) {
      long begun = ticker.nanos();
      CompletionStage<?> stage = operations.get();
      if (stage == null) {
        break;
      }
      CompletableFuture<?> answer = stage.toCompletableFuture();
      if (!answer.isDone()) {
        Futures.onCompletion(
            stage,
            (result, failure) -> {
              count(begun, failure);
              runSlot();
            });
        return;
      }
      Futures.onCompletion(stage, (result, failure) -> count(begun, failure));
      if (answer.isCompletedExceptionally() && ++failures == FAILURES_MAX) {
        Timers.pooled().schedule(PAUSE, this::runSlot);
        return;
      }
    }
    busySlots.countDown();
  }
}
