package io.capstan.client.bench;

import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A load generator that starts operations and tallies their results. It stops at the first
 * permanent failure, which all other operations would also hit. Thread-safe.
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

  /** Blocks until the loop has stopped with no operations in flight. Returns false on timeout. */
  public abstract boolean awaitIdle(long millis) throws InterruptedException;

  /** Returns a new tally, which counts the operations that complete from now on. */
  public Tally newTally() {
    Tally fresh = new Tally();
    tally = fresh;
    return fresh;
  }

  /** Returns the definite, non-retryable failure that stopped the loop, if any. */
  public Optional<CapstanException> finalFailure() {
    return Optional.ofNullable(finalFailure.get());
  }

  /** Stops starting new operations. */
  public void stop() {
    running = false;
  }

  /** Returns the number of operations that are due but have not started. */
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
