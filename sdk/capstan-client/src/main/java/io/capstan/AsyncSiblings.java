package io.capstan;

import io.capstan.internal.sdk.combine.RowId;
import io.capstan.internal.sdk.combine.UpdateTurns;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The non-blocking counterpart of {@link Siblings}, which documents each operation. Futures
 * complete like those of {@link AsyncKeyspace}. Immutable if the resolver is.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class AsyncSiblings<K, V> extends CrdtView<AsyncSiblings<K, V>> {
  private final AsyncKeyspace<K, V> rows;
  private final Caller caller;
  private final Resolver<V> resolver;

  AsyncSiblings(AsyncKeyspace<K, V> rows, Caller caller, Resolver<V> resolver) {
    this.rows = rows;
    this.caller = caller;
    this.resolver = resolver;
  }

  @Override
  AsyncSiblings<K, V> with(UnaryOperator<Caller> change) {
    return new AsyncSiblings<>(rows, change.apply(caller), resolver);
  }

  /**
   * Reads the value of a key. The resolver runs as a callback of the read and merges any siblings.
   */
  public CompletableFuture<Optional<V>> get(K key) {
    return getAll(key).thenApply(this::resolved);
  }

  /** Reads all siblings of a key, newest first. */
  public CompletableFuture<List<V>> getAll(K key) {
    return caller.read(
        "get", key, sender -> read(sender, key, rows.key(key)), SiblingValues::values);
  }

  /** Reads all siblings of a key with their causal context. */
  public CompletableFuture<SiblingValues<V>> read(K key) {
    return caller.read("get", key, sender -> read(sender, key, rows.key(key)));
  }

  private CompletionStage<SiblingValues<V>> read(Caller sender, K key, byte[] row) {
    return siblings(sender)
        .get(row)
        .thenApplyAsync(
            found -> {
              sender.notifyListener(found.receipts());
              List<V> values =
                  found.values().stream().map(value -> rows.value(key, value.bytes())).toList();
              return new SiblingValues<>(values, new Seen(found.seen()));
            },
            sender.callbacks());
  }

  Optional<V> resolved(List<V> values) {
    return values.size() < 2 ? values.stream().findFirst() : Optional.of(resolver.resolve(values));
  }

  /** Writes a value without a TTL that replaces the siblings in {@code seen}. */
  public CompletableFuture<Version> put(K key, V value, Seen seen) {
    return put(key, value, seen, Duration.ZERO);
  }

  /** Writes a value with the given TTL that replaces the siblings in {@code seen}. */
  public CompletableFuture<Version> put(K key, V value, Seen seen, Duration ttl) {
    return caller.write(
        "put",
        key,
        sender ->
            siblings(sender)
                .put(rows.key(key), rows.value(value), ttl, seen.raw())
                .thenApply(sender::answered),
        AsyncKeyspace::version);
  }

  /** Deletes the siblings in {@code seen}. */
  public CompletableFuture<Void> delete(K key, Seen seen) {
    return caller.write(
        "delete", key, sender -> siblings(sender).delete(rows.key(key), seen.raw()));
  }

  /** Like {@link #update(Object, Function, Duration)}, but the new value does not expire. */
  public CompletableFuture<Optional<V>> update(K key, Function<Optional<V>, Optional<V>> change) {
    return update(key, change, Duration.ZERO);
  }

  /**
   * Like {@link Siblings#update(Object, Function, Duration)}, but runs the resolver and {@code
   * change} as a callback of the read.
   */
  public CompletableFuture<Optional<V>> update(
      K key, Function<Optional<V>, Optional<V>> change, Duration ttl) {
    UpdateTurns.Turn turn = newTurn();
    return readInTurn(key, turn)
        .thenCompose(read -> {
          Optional<V> changed = change.apply(resolved(read.values()));
          return replace(key, changed, read.seen(), ttl).thenApply(written -> changed);
        })
        .whenComplete((changed, failure) -> turn.end())
        .copy(); // canceling the copy does not strand the turn
  }

  UpdateTurns.Turn newTurn() {
    return caller.sharing().turns().newTurn();
  }

  /** Reads a key after this client's earlier updates of it. */
  Call<SiblingValues<V>> readInTurn(K key, UpdateTurns.Turn turn) {
    Duration timeout = caller.keyspace().options().deadline().orElse(rows.deadline());
    return caller.read(
        "get",
        key,
        sender -> {
          RowId row = new RowId(sender.keyspace(), rows.key(key));
          return turn.await(row, timeout)
              .thenCompose(ready -> read(sender, key, row.key().toByteArray()));
        });
  }

  /** Replaces the siblings in {@code seen} with a value, or deletes them if there is none. */
  CompletableFuture<?> replace(K key, Optional<V> value, Seen seen, Duration ttl) {
    return value.isPresent() ? put(key, value.get(), seen, ttl) : delete(key, seen);
  }

  private static io.capstan.client.merge.AsyncSiblings siblings(Caller sender) {
    return new io.capstan.client.merge.AsyncSiblings(sender.keyspace());
  }
}
