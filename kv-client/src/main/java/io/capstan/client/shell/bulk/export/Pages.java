package io.capstan.client.shell.bulk.export;

import io.capstan.client.ScanPage;
import io.capstan.client.Scanner;
import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A blocking iterator over scan pages that retries until a timeout. Not thread-safe. */
final class Pages {
  private static final int TICK_MILLIS = 100;

  private final Scanner scanner;
  private final Duration retryTimeout;
  private final Ticker ticker;
  private final BooleanSupplier stop;
  private final Consumer<CapstanException> onRetry;
  private final CountDownLatch never = new CountDownLatch(1);

  /** Creates an iterator that calls {@code onRetry} once per page, before the first retry. */
  Pages(
      Scanner scanner,
      Duration retryTimeout,
      Ticker ticker,
      BooleanSupplier stop,
      Consumer<CapstanException> onRetry) {
    this.scanner = scanner;
    this.retryTimeout = retryTimeout;
    this.ticker = ticker;
    this.stop = stop;
    this.onRetry = onRetry;
  }

  /**
   * Returns the next page, or null if a stop was requested.
   *
   * @throws CapstanException if the failure is not retryable or persists beyond the retry timeout
   */
  @Nullable ScanPage next() throws InterruptedException {
    long startNanos = ticker.nanos();
    boolean notified = false;
    while (!stop.getAsBoolean()) {
      try {
        return await(scanner.nextPage().toCompletableFuture());
      } catch (ExecutionException e) {
        CapstanException cause = GrpcErrors.fromStatus(e);
        if (stop.getAsBoolean()) {
          break; // the shutdown may have released the snapshot
        }
        if (!cause.failure().retryable() || ticker.nanos() - startNanos >= retryTimeout.toNanos()) {
          throw cause;
        }
        if (!notified) {
          onRetry.accept(cause);
          notified = true;
        }
        boolean unused = never.await(TICK_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
    return null;
  }

  private @Nullable ScanPage await(CompletableFuture<ScanPage> page)
      throws InterruptedException, ExecutionException {
    while (!stop.getAsBoolean()) {
      try {
        return page.get(TICK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException notYet) {
        // Check the stop flag again.
      }
    }
    return null;
  }
}
