package io.capstan.client.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes lines with at most {@value #IN_FLIGHT_MAX} in flight, retrying each until it is
 * acknowledged.
 *
 * <p>A failed write is handled in one of three ways. If it may have been applied, it is retried
 * under its request id, so that it is applied once. If the failure is otherwise retryable, it is
 * sent as a new write. Any other failure is permanent and aborts the load.
 *
 * <p>Thread safety: only one thread may call {@link #submit}. Any thread may read the counts.
 */
final class LineLoader {
  private static final int IN_FLIGHT_MAX = 128;

  private final AsyncKeyspace keyspace;
  private final Semaphore permits = new Semaphore(IN_FLIGHT_MAX);
  private final AtomicInteger written = new AtomicInteger();
  private final AtomicInteger retries = new AtomicInteger();
  private final AtomicReference<@Nullable CapstanException> permanentFailure =
      new AtomicReference<>();

  /** Once set, failed writes are no longer retried. */
  private volatile boolean finished;

  LineLoader(AsyncKeyspace keyspace) {
    this.keyspace = keyspace;
  }

  int written() {
    return written.get();
  }

  /** Returns the number of retries made by this class, excluding the client's internal retries. */
  int retries() {
    return retries.get();
  }

  /**
   * Writes all lines and waits for their acknowledgments.
   *
   * @param shouldContinue checked before each line and once per second while waiting; returns false
   *     to abort
   * @throws CapstanException if a write fails permanently
   */
  void submit(List<String> lines, BooleanSupplier shouldContinue) throws InterruptedException {
    try {
      for (String line : lines) {
        if (!acquire(1, shouldContinue)) {
          return;
        }
        write(line);
      }
      boolean unused = acquire(IN_FLIGHT_MAX, shouldContinue);
    } finally {
      finished = true;
    }
  }

  private boolean acquire(int count, BooleanSupplier shouldContinue) throws InterruptedException {
    boolean acquired;
    boolean proceed;
    do {
      proceed = shouldContinue.getAsBoolean();
      acquired = proceed && permits.tryAcquire(count, 1, TimeUnit.SECONDS);
      throwIfFailed();
    } while (proceed && !acquired);
    return acquired;
  }

  private void throwIfFailed() {
    CapstanException failure = permanentFailure.get();
    if (failure != null) {
      throw failure;
    }
  }

  private void write(String line) {
    int end = line.indexOf(';');
    String key = end < 0 ? line : line.substring(0, end);
    track(line, keyspace.put(key.getBytes(UTF_8), line.getBytes(UTF_8)));
  }

  private void track(String line, CompletionStage<?> attempt) {
    Futures.onCompletion(attempt, (answer, failure) -> ended(line, failure));
  }

  private void ended(String line, @Nullable Throwable failure) {
    if (failure == null) {
      written.incrementAndGet();
      permits.release();
    } else if (!finished) {
      failed(line, failure);
    }
  }

  private void failed(String line, Throwable failure) {
    Optional<UnknownWrite> unknown = UnknownWrite.of(failure);
    CapstanException cause = GrpcErrors.fromStatus(failure);
    if (unknown.isPresent()) {
      retries.incrementAndGet();
      track(line, keyspace.retry(unknown.get()));
    } else if (cause.failure().retryable()) {
      // The write was not applied, or its request id has expired. Putting the same value again is
      // harmless, but an increment could not be resent this way.
      retries.incrementAndGet();
      write(line);
    } else {
      permanentFailure.compareAndSet(null, cause);
      permits.release();
    }
  }
}
