package io.capstan.server.frontend.rest.call;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.server.config.HttpConfig;
import io.capstan.server.coordinator.admission.Permits;
import io.capstan.server.frontend.http.BodyBuffer;
import io.capstan.server.frontend.http.FairExecutor;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The scheduler of requests with many rows. It keeps their JSON off the event loop, which also
 * serves the probes, and limits the reads that are collecting rows of yet unknown size.
 * Thread-safe.
 */
public final class BulkWork implements AutoCloseable {
  private static final int THREADS = 2;
  private static final Duration FIRST_QUANTUM = Duration.ofSeconds(1);

  /**
   * The dependency of a read. Each has its own permits, so that an outage of one spares the others.
   */
  private enum Dependency {
    LEADER,
    QUORUM,
    NEARBY_REPLICAS
  }

  /** The result of a read, which is encoded off the event loop. */
  @FunctionalInterface
  public interface Encoder {
    /** Writes to a buffer that reserves memory as it grows: JSON can be six times its rows. */
    WebResponse encode(BodyBuffer body);
  }

  private final FairExecutor threads = new FairExecutor("capstan-http", THREADS);
  private final Map<Dependency, Permits> permits = new EnumMap<>(Dependency.class);

  public BulkWork(HttpConfig config) {
    long reads = config.memoryBytes() / Limits.ANSWER_BYTES_MAX / 2;
    for (Dependency dependency : Dependency.values()) {
      permits.put(dependency, new Permits(reads, config.connections()));
    }
  }

  public <T> CompletionStage<T> compute(Call call, Supplier<T> work) {
    return threads.submit(call.request.address(), () -> completedFuture(work.get()));
  }

  /** Waits for a permit, runs a read, and encodes its result. */
  public CompletionStage<WebResponse> read(
      Call call, Supplier<CompletionStage<JsonWriter.Fields>> read) {
    return collect(call, read, fields -> Json.response(200, fields, new BodyBuffer(call::reserve)));
  }

  /** Runs a STRONG read like {@link #read}, but lets its result choose the status. */
  public CompletionStage<WebResponse> readStrong(
      Call call, Supplier<CompletionStage<Encoder>> read) {
    return new Read<>(
            call, Dependency.LEADER, read, result -> result.encode(new BodyBuffer(call::reserve)))
        .queue(FIRST_QUANTUM);
  }

  /** Runs a read with a permit, held until {@code finish} has reserved memory for the result. */
  public <T, R> CompletionStage<R> collect(
      Call call, Supplier<CompletionStage<T>> read, Function<T, R> finish) {
    return new Read<>(call, dependency(call), read, finish).queue(FIRST_QUANTUM);
  }

  private static Dependency dependency(Call call) {
    Level level = call.level();
    if (call.keyspace().getMode() == Mode.MODE_EVENTUAL) {
      return call.readsLocally() ? Dependency.NEARBY_REPLICAS : Dependency.QUORUM;
    }
    return level == Level.LEVEL_STRONG || level == Level.LEVEL_BOUNDED
        ? Dependency.LEADER
        : Dependency.NEARBY_REPLICAS;
  }

  /**
   * A read that yields its permit if it does not finish in its quantum. Each quantum is twice as
   * long.
   */
  private final class Read<T, R> {
    private final Call call;
    private final Permits pool;
    private final Supplier<CompletionStage<T>> rows;
    private final Function<T, R> finish;

    Read(
        Call call,
        Dependency dependency,
        Supplier<CompletionStage<T>> rows,
        Function<T, R> finish) {
      this.call = call;
      this.pool = Objects.requireNonNull(permits.get(dependency));
      this.rows = rows;
      this.finish = finish;
    }

    CompletionStage<R> queue(Duration quantum) {
      CompletableFuture<Boolean> permit = pool.acquire();
      Futures.onCompletion(call.ended, (value, thrown) -> permit.complete(false));
      return call.backend
          .timers()
          .completeAfter(call.remaining(), permit, false)
          .thenCompose(granted -> {
            if (!granted) {
              throw CapstanException.of(
                  Failure.OVERLOADED, "too many scans and batch gets are waiting; try again");
            }
            return run(quantum);
          });
    }

    private CompletionStage<R> run(Duration quantum) {
      Duration next = quantum.multipliedBy(2);
      boolean isLast = call.remaining().compareTo(next) < 0;
      call.limitOperations(isLast ? call.timeout : quantum);
      return threads
          .submit(call.request.address(), rows)
          .thenCompose(result -> compute(call, () -> finish.apply(result)))
          .whenComplete((response, failure) -> pool.release())
          .exceptionallyCompose(failure ->
              !isLast && mayRetry(CapstanException.from(failure).failure())
                  ? queue(next)
                  : CompletableFuture.failedFuture(failure));
    }

    private boolean mayRetry(Failure failure) {
      return failure.mayPass() && failure != Failure.OVERLOADED && !call.ended.isDone();
    }
  }

  @Override
  public void close() {
    threads.close();
  }
}
