package io.capstan;

import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Seen;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A keyspace in which no write is lost: what writers did not know of each other stays side by side,
 * until somebody writes who has read it.
 *
 * <p>Thread safety: immutable, as far as the resolver is.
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

  /** What was read of a key, and which values that were. */
  private record Read<V>(List<V> values, Seen seen) {}

  /** The value of a key; the resolver's when there are several. */
  public Optional<V> get(K key) {
    return resolved(getAll(key));
  }

  /** All values of a key, the latest first. */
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
                          sender.tell(found.receipts());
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
   * Reads the value of a key, and writes the function's result in the place of all that was read.
   * What others write meanwhile stays beside it.
   *
   * @param change runs once, on the calling thread; empty: the key is to have no value
   * @return the new value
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
