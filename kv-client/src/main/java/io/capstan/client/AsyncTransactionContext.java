package io.capstan.client;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.client.transaction.TransactionAttempt;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The non-blocking form of {@link TransactionContext}, which documents the methods. Thread-safe.
 *
 * <p>Reads may overlap, and complete on the transaction's executor. Each sees the writes that were
 * made before its call. A write returns at once; if its keyspace turns out to be unsuitable, the
 * transaction fails.
 */
public final class AsyncTransactionContext {
  private final AttemptOperations attempt;
  private final Executor executor;
  private final AtomicInteger readsInFlight = new AtomicInteger();

  AsyncTransactionContext(TransactionAttempt attempt, Executor executor) {
    this.attempt = new AttemptOperations(attempt);
    this.executor = executor;
  }

  public CompletableFuture<Optional<byte[]>> get(String keyspace, byte[] key) {
    return read(() -> attempt.getAll(keyspace, List.of(key)).thenApply(values -> values.get(0)));
  }

  public CompletableFuture<List<Optional<byte[]>>> getAll(String keyspace, List<byte[]> keys) {
    return read(() -> attempt.getAll(keyspace, keys));
  }

  public CompletableFuture<Optional<Value>> entry(String keyspace, byte[] key) {
    return read(() -> attempt.entry(keyspace, key));
  }

  public CompletableFuture<List<Row>> scan(String keyspace, ScanRange range) {
    return scan(keyspace, range, null);
  }

  public CompletableFuture<List<Row>> scan(
      String keyspace, ScanRange range, @Nullable KeyFilter filter) {
    return read(() -> attempt.scan(keyspace, range, filter));
  }

  public void put(String keyspace, byte[] key, byte[] value) {
    put(keyspace, key, value, Duration.ZERO);
  }

  public void put(String keyspace, byte[] key, byte[] value, Duration ttl) {
    Futures.ignoreFailure(attempt.put(keyspace, key, value, ttl));
  }

  public void putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    Futures.ignoreFailure(attempt.putKeepingExpiry(keyspace, key, value, ttl));
  }

  public void delete(String keyspace, byte[] key) {
    Futures.ignoreFailure(attempt.delete(keyspace, key));
  }

  public void increment(String keyspace, byte[] key, long delta) {
    increment(keyspace, key, delta, Bounds.NONE);
  }

  public void increment(String keyspace, byte[] key, long delta, Bounds bounds) {
    increment(keyspace, key, delta, bounds, Duration.ZERO);
  }

  public void increment(String keyspace, byte[] key, long delta, Bounds bounds, Duration ttl) {
    Futures.ignoreFailure(attempt.increment(keyspace, key, delta, bounds, ttl));
  }

  public void require(
      String keyspace,
      int incarnation,
      byte[] key,
      byte[] version,
      Supplier<RuntimeException> failure) {
    attempt.attempt().require(keyspace, incarnation, key, version, failure);
  }

  private <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> request) {
    CompletableFuture<T> response;
    try {
      response = request.get();
    } catch (CapstanException e) {
      return failedFuture(e);
    }
    readsInFlight.incrementAndGet();
    // Canceling the copy does not skip the callback.
    return response
        .whenCompleteAsync((value, failure) -> readsInFlight.decrementAndGet(), executor)
        .copy();
  }

  /** Runs the body. It fails if it leaves a read in flight, whose callback might still write. */
  <T> CompletableFuture<T> run(
      Function<AsyncTransactionContext, ? extends CompletionStage<T>> body) {
    CompletableFuture<T> ended = new CompletableFuture<>();
    CompletionStage<T> returned =
        Objects.requireNonNull(body.apply(this), "the body returned null instead of a stage");
    Futures.onCompletion(
        returned,
        (value, failure) -> {
          if (failure != null) {
            ended.completeExceptionally(Futures.unwrap(failure));
          } else if (readsInFlight.get() > 0) {
            ended.completeExceptionally(
                new IllegalStateException(
                    "the transaction wrote nothing, because its body completed before one of its reads; return a stage that depends on all of them"));
          } else {
            ended.complete(value);
          }
        });
    return ended;
  }
}
