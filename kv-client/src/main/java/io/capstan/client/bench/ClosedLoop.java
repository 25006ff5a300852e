package io.capstan.client.bench;

import io.capstan.runtime.Ticker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A number of slots, each with one operation under way: the answer to one starts the next. A slow
 * server therefore gets fewer operations, so that the latencies are not those of an open system.
 *
 * <p>Thread safety: safe for use by several threads. Operations start on the thread that their
 * slot's last answer arrived on.
 */
public final class ClosedLoop extends Loop {
  /**
   * A slot with so many failures at once pauses: it would keep the client's thread from its
   * answers.
   */
  private static final int FAILURES_MAX = 8;

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

  private final Supplier<@Nullable CompletionStage<?>> operations;
  private final int inFlight;
  private final CountDownLatch busySlots;

  /**
   * @param operations starts the next operation; null when there are no more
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

  /** Runs operations until one has no answer yet: a loop, since answers can be there at once. */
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
        stage.whenComplete(
            (result, failure) -> {
              count(begun, failure);
              runSlot();
            });
        return;
      }
      stage.whenComplete((result, failure) -> count(begun, failure));
      if (answer.isCompletedExceptionally() && ++failures == FAILURES_MAX) {
        LATER.execute(this::runSlot);
        return;
      }
    }
    busySlots.countDown();
  }
}
