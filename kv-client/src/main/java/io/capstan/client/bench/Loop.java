package io.capstan.client.bench;

import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Starts operations, and counts what becomes of them. The first failure that every other operation
 * would share ends the loop.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public abstract sealed class Loop permits ClosedLoop, OpenLoop {
  final Ticker ticker;
  private final AtomicReference<@Nullable CapstanException> finalFailure = new AtomicReference<>();
  private volatile Tally tally = new Tally();
  private volatile boolean running = true;

  Loop(Ticker ticker) {
    this.ticker = ticker;
  }

  public abstract void start();

  /**
   * Waits until the loop has ended and nothing is under way; false when the time was over first.
   */
  public abstract boolean awaitIdle(long millis) throws InterruptedException;

  /** Counts what ends from now on in a new tally. */
  public Tally newTally() {
    Tally fresh = new Tally();
    tally = fresh;
    return fresh;
  }

  /** The refusal that ended the loop: it was definite, and no retry would do better. */
  public Optional<CapstanException> finalFailure() {
    return Optional.ofNullable(finalFailure.get());
  }

  /** Starts no more operations. */
  public void stop() {
    running = false;
  }

  /** How many operations are due and have not been started. */
  long backlog() {
    return 0;
  }

  final boolean isRunning() {
    return running;
  }

  final void count(long begunNanos, @Nullable Throwable failure) {
    if (failure == null) {
      tally.succeeded(ticker.nanos() - begunNanos);
    } else {
      tally.failed(failure);
      CapstanException cause = GrpcErrors.fromStatus(failure);
      if (cause.failure().definite() && !cause.failure().retryable()) {
        finalFailure.compareAndSet(null, cause);
        stop();
      }
    }
  }
}
