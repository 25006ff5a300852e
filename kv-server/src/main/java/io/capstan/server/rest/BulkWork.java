package io.capstan.server.rest;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.limits.Limits;
import io.capstan.server.http.FairExecutor;
import io.capstan.server.http.Response;
import io.capstan.v1.Mode;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The scheduler of requests with many rows. It keeps their JSON off the event loop, which also
 * serves the probes, and limits the reads that are collecting rows of yet unknown size.
 * Thread-safe.
 */
final class BulkWork implements AutoCloseable {
  private static final int THREADS = 2;

  private final FairExecutor threads = new FairExecutor("capstan-http", THREADS);
  // Separate, so that reads that wait for a leader cannot block EVENTUAL keyspaces.
  private final Permits strongReads;
  private final Permits eventualReads;

  BulkWork(long memoryBytes) {
    long reads = memoryBytes / Limits.ANSWER_BYTES_MAX / 2;
    this.strongReads = new Permits(reads);
    this.eventualReads = new Permits(reads);
  }

  <T> CompletionStage<T> compute(Call call, Supplier<T> work) {
    return threads.submit(call.request.address(), () -> completedFuture(work.get()));
  }

  /** Waits for a permit, runs a read, and encodes its result. */
  CompletionStage<Response> read(Call call, Supplier<CompletionStage<Json.Fields>> read) {
    Permits permits = call.keyspace().getMode() == Mode.MODE_EVENTUAL ? eventualReads : strongReads;
    return permits
        .acquire(call.remaining())
        .thenCompose(
            granted -> {
              if (!granted) {
                throw Errors.memoryExhausted();
              }
              return threads
                  .submit(call.request.address(), read)
                  .thenCompose(rows -> compute(call, () -> call.reserved(Json.response(200, rows))))
                  .whenComplete((response, failure) -> permits.release());
            });
  }

  @Override
  public void close() {
    threads.close();
  }
}
