package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import io.capstan.internal.sdk.combine.Loads;
import io.capstan.internal.sdk.combine.RowId;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One {@code getOrLoad} call. After a miss, it waits for any load that its client has in flight,
 * and then reads again, with its own level, session and codec.
 *
 * <p>Another call's loader never fails this call: if that loader throws or outlasts the deadline,
 * one waiter's loader takes its place. The others wait for one to three more deadlines, at random,
 * so that they neither wait forever nor all load at once.
 */
final class CacheLoad<K, V> {
  private final AsyncKeyspace<K, V> rows;
  private final K key;
  private final Duration ttl;
  private final Loads loads;
  private CallDeadline deadline;
  private final long began = Ticker.system().nanos();
  private long generation;
  private boolean reentrant;
  private boolean rechecked;
  private boolean extended;
  private Loads.@Nullable Flight own;
  private volatile Optional<Loads.Loaded> loaded = Optional.empty();

  CacheLoad(AsyncKeyspace<K, V> rows, K key, Duration ttl) {
    this.rows = rows;
    this.key = key;
    this.ttl = ttl;
    this.loads = rows.caller().sharing().loads();
    this.deadline = CallDeadline.after(rows.deadline());
  }

  V run(Function<? super K, ? extends V> loader) {
    Call<Optional<V>> lookup = lookUp(rows.caller().blocking());
    try {
      Optional<V> cached = lookup.await();
      if (cached.isPresent()) {
        return cached.get();
      }
      V value = load(loader);
      try {
        var unused = store(rows.caller().blocking(), value).await();
      } catch (UnavailableException | OutcomeUnknownException notCached) {
        notCached.pendingWrite().ifPresent(PendingWrite::forget);
      }
      return value;
    } finally {
      // After an interrupt, the lookup may still register a flight.
      Futures.onCompletion(lookup, (cached, failure) -> finish());
    }
  }

  CompletableFuture<V> runAsync(Function<? super K, ? extends CompletionStage<V>> loader) {
    return lookUp(rows.caller())
        .thenCompose(cached ->
            cached.isPresent()
                ? CompletableFuture.completedFuture(cached.get())
                : load(loader).thenCompose(this::storeAsync))
        .whenComplete((value, failure) -> finish())
        .copy(); // canceling the copy does not strand the waiters
  }

  /** Returns the cached value, or empty once it is this call's turn to load. */
  private Call<Optional<V>> lookUp(Caller caller) {
    return caller.read(
        "get",
        key,
        sender -> {
          RowId row = new RowId(sender.keyspace(), rows.key(key));
          reentrant = loads.isLoadingOnThisThread(row);
          return get(sender, row).thenCompose(found -> orMissed(found, sender, row));
        },
        found -> found.map(bytes -> rows.value(key, bytes)));
  }

  private CompletionStage<Optional<byte[]>> get(Caller sender, RowId row) {
    generation = loads.generation(row);
    return sender
        .keyspace()
        .get(row.key().toByteArray())
        .thenApply(answer -> sender.answered(answer).map(Value::bytes));
  }

  /**
   * Reads after another call's load. This call has already missed, so an outage is a miss too.
   * Without an awaited value to fall back on, a timeout would repeat the load, so that read gets a
   * whole deadline.
   */
  private CompletionStage<Optional<byte[]>> reread(
      Caller sender, RowId row, Optional<Loads.Loaded> awaited) {
    return get(extended || awaited.isEmpty() ? sender : sender.within(deadline), row)
        .exceptionallyCompose(thrown ->
            isTransient(Failures.translate(thrown, "get"))
                ? CompletableFuture.completedStage(Optional.empty())
                : CompletableFuture.failedStage(thrown))
        .thenCompose(found -> orMissed(found.or(() -> adopt(awaited)), sender, row));
  }

  private CompletionStage<Optional<byte[]>> orMissed(
      Optional<byte[]> found, Caller sender, RowId row) {
    return found.isPresent() ? CompletableFuture.completedStage(found) : missed(sender, row);
  }

  /** Takes an awaited value that the read missed, as on a lagging replica, unless it is stale. */
  private Optional<byte[]> adopt(Optional<Loads.Loaded> awaited) {
    Optional<Loads.Loaded> valid = awaited.filter(other -> other.validAt() - began > 0);
    valid.ifPresent(other -> rows.caller().sharing().observe(other.session()));
    return valid.map(other -> other.value().toByteArray());
  }

  private CompletionStage<Optional<byte[]>> missed(Caller sender, RowId row) {
    Loads.Flight flight = new Loads.Flight(row);
    Loads.Flight other = loads.start(flight);
    if (other == null && !rechecked && generation != loads.generation(row)) {
      rechecked = true;
      loads.finish(flight, Optional.empty());
      return reread(sender, row, Optional.empty());
    }
    if (other != null && !reentrant && !extended && deadline.leftNanos() <= 0) {
      long limit = deadline.limit().toNanos();
      extended = true;
      deadline = CallDeadline.after(Duration.ofNanos(Randoms.system().nextLong(limit, 3 * limit)));
      boolean stuck = flight.started - other.started > limit / 2;
      if (!stuck || !loads.replace(other, flight)) {
        return missed(sender, row);
      }
    } else if (other != null && !reentrant && deadline.leftNanos() > 0) {
      return other
          .await(deadline.left())
          .thenCompose(
              result -> result.isPresent() ? reread(sender, row, result) : missed(sender, row));
    }
    own = flight;
    return CompletableFuture.completedStage(Optional.empty());
  }

  private <T> T load(Function<? super K, ? extends T> loader) {
    return Objects.requireNonNull(own).load(loader, key);
  }

  private Call<WriteResult.Put> store(Caller caller, V value) {
    Objects.requireNonNull(value, "the loader returned null");
    return caller.write("put", key, sender -> put(sender, rows.value(value)));
  }

  /** Stores a value, which is current as of the put if that succeeds, and else as of its load. */
  private CompletionStage<WriteResult.Put> put(Caller sender, byte[] value) {
    Loads.Flight flight = Objects.requireNonNull(own);
    ByteString copy = ByteString.copyFrom(value);
    long sent = Ticker.system().nanos();
    return sender
        .keyspace()
        .put(flight.row.key().toByteArray(), value, ttl)
        .thenApply(sender::answered)
        .whenComplete((put, thrown) -> {
          if (thrown == null || isTransient(Failures.translate(thrown, "put"))) {
            long validAt = thrown == null && !put.superseded() ? sent : flight.started;
            loaded = Optional.of(new Loads.Loaded(copy, validAt, sender.sharing().session()));
          }
        });
  }

  private CompletionStage<V> storeAsync(V value) {
    return store(rows.caller(), value)
        .handle((put, failure) -> {
          if (failure instanceof CapstanException notCached && isTransient(failure)) {
            notCached.pendingWrite().ifPresent(PendingWrite::forget);
          } else if (failure != null) {
            throw new CompletionException(failure);
          }
          return value;
        });
  }

  /** Returns true for a failure that at worst makes a call load the value again. */
  private static boolean isTransient(Throwable failure) {
    return failure instanceof UnavailableException || failure instanceof OutcomeUnknownException;
  }

  private void finish() {
    if (own != null) {
      loads.finish(own, loaded);
    }
  }
}
