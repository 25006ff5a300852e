package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.Footprints;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * A bounded hand-off to the workers, for requests that began on an event loop and must read the
 * disk. Thread-safe.
 */
public final class DiskReads {
  private static final long QUEUED_BYTES_MAX = 32L << 20;

  private final Executor workers;
  private final AtomicLong queuedBytes = new AtomicLong();

  DiskReads(Executor workers) {
    this.workers = workers;
  }

  /** Continues a request, which occupies {@code bytes}, on a worker, or fails with OVERLOADED. */
  public <T> CompletionStage<T> run(long bytes, Supplier<CompletionStage<T>> request) {
    long held = bytes + Footprints.REQUEST_BYTES;
    if (!Footprints.fits(held, queuedBytes.getAndAdd(held), QUEUED_BYTES_MAX)) {
      queuedBytes.addAndGet(-held);
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.OVERLOADED, "too many requests are waiting to read this node's disk"));
    }
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(
            queued -> {
              queuedBytes.addAndGet(-held);
              return queued.get();
            },
            workers);
  }
}
