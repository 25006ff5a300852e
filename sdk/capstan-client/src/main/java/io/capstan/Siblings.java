package io.capstan;

import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Seen;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A view of a keyspace in which no write is lost. Concurrent writes to a key are kept as siblings
 * until a writer that has read them replaces them.
 *
 * <p>Thread safety: immutable if the resolver is.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Siblings<K, V> {
  private final AsyncKeyspace<K, V> rows;
  private final Caller caller;
  private final Resolver<V> resolver;

  Siblings(AsyncKeyspace<K, V> rows, Caller caller, Resolver<V> resolver) {
    this.rows = rows;
    this.caller = caller;
    this.resolver = resolver;
  }

  /** The values of a key, with the causal context needed to replace them. */
  private record Read<V>(List<V> values, Seen seen) {}

  /** Returns the value of a key, merged by the resolver if there are siblings. */
  public Optional<V> get(K key) {
    return resolved(getAll(key));
  }

  /** Returns all siblings of a key, newest first. */
  public List<V> getAll(K key) {
    return read(key).values();
  }

  private Read<V> read(K key) {
    Call.checkMayBlock();
    return Call.await(
        caller.read(
            "get",
            key,
            sender ->
                new AsyncSiblings(sender.keyspace())
                    .get(rows.key(key))
                    .thenApply(
                        found -> {
                          sender.notifyListener(found.receipts());
                          List<V> values =
                              found.values().stream()
                                  .map(value -> rows.value(key, value.bytes()))
                                  .toList();
                          return new Read<>(values, found.seen());
                        })));
  }

  private Optional<V> resolved(List<V> values) {
    return values.size() < 2 ? values.stream().findFirst() : Optional.of(resolver.resolve(values));
  }

  private void write(K key, V value, Seen seen) {
    var unused =
        Call.await(
            caller.write(
                "put",
                key,
                sender ->
                    new AsyncSiblings(sender.keyspace())
                        .put(rows.key(key), rows.value(value), Duration.ZERO, seen)
                        .thenApply(sender::answered)));
  }

  private void delete(K key, Seen seen) {
    Call.await(
        caller.write(
            "delete",
            key,
            sender -> new AsyncSiblings(sender.keyspace()).delete(rows.key(key), seen)));
  }

  /**
   * Reads a key and replaces all the siblings it read with the result of {@code change}. Concurrent
   * writes remain as siblings.
   *
   * @param change computes the new value, or returns empty to delete. It runs once, on the calling
   *     thread.
   * @return the new value
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Optional<V> update(K key, Function<Optional<V>, Optional<V>> change) {
    Read<V> read = read(key);
    Optional<V> changed = change.apply(resolved(read.values()));
    if (changed.isPresent()) {
      write(key, changed.get(), read.seen());
    } else {
      delete(key, read.seen());
    }
    return changed;
  }
}
