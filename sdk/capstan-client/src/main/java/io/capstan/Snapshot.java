package io.capstan;

import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The rows of some STRONG keyspaces at one instant, which the cluster holds for a stated time. It
 * includes every write that was acknowledged before it was taken, and locks nothing. Thread-safe.
 *
 * <pre>{@code
 * try (Snapshot snapshot = client.snapshot(Duration.ofMinutes(1), accounts, orders)) {
 *   long total = snapshot.scan(accounts).mapToLong(Entry::value).sum();
 *   long count = orders.range("2026-").in(snapshot).keys().count();
 * }
 * }</pre>
 *
 * <p>A keyspace argument supplies a read's codecs, order, deadline, session and receipts, but not
 * its level. It must be one of the snapshot's keyspaces. Reads throw {@link RefusedException} with
 * {@link Failure#SNAPSHOT_EXPIRED} once the snapshot is closed, has exceeded its time or space, or
 * was lost in a node's restart. Start over with a new snapshot then.
 */
public final class Snapshot implements AutoCloseable {
  private final io.capstan.client.Snapshot raw;

  private Snapshot(io.capstan.client.Snapshot raw) {
    this.raw = raw;
  }

  static Snapshot open(Duration lifetime, List<Caller> callers) {
    CompletableFuture<Boolean> gaveUp = new CompletableFuture<>();
    Function<Caller, CompletionStage<io.capstan.client.Snapshot>> open =
        sender -> {
          var all = Stream.concat(Stream.of(sender), callers.stream().skip(1));
          var opening =
              io.capstan.client.Snapshot.openAsync(lifetime, all.map(Caller::keyspace).toList());
          Futures.ignoreFailure(opening.thenAcceptBoth(gaveUp, (held, yes) -> held.closeAsync()));
          return opening;
        };
    try {
      return new Snapshot(callers.get(0).blocking().read("snapshot", null, open).await());
    } catch (RuntimeException e) { // After an interrupt, the snapshot is still being taken.
      gaveUp.complete(true);
      throw e;
    }
  }

  io.capstan.client.Snapshot raw() {
    return raw;
  }

  /** Returns the value of {@code key}, or empty if the row did not exist. */
  public <K, V> Optional<V> get(Keyspace<K, V> keyspace, K key) {
    return read("get", keyspace.async(), Collections.singletonList(key)).values().stream()
        .findAny();
  }

  /**
   * Returns the values of the keys that existed, in the order of {@code keys}, however many there
   * are.
   */
  public <K, V> Map<K, V> getAll(Keyspace<K, V> keyspace, Collection<K> keys) {
    return read("getAll", keyspace.async(), List.copyOf(keys));
  }

  private <K, V> Map<K, V> read(String verb, AsyncKeyspace<K, V> rows, List<K> keys) {
    return rows.caller()
        .blocking()
        .read(
            verb,
            null,
            sender ->
                raw.getAllAsync(sender.keyspace(), keys.stream().map(rows::key).toList())
                    .thenApply(sender::answered),
            values -> ManyRows.decoded(keys, values, (key, row) -> rows.value(key, row.bytes())))
        .await();
  }

  /**
   * Returns all rows, like {@link Keyspace#scan()}. Consume the stream before closing the snapshot.
   */
  public <K, V> Stream<Entry<K, V>> scan(Keyspace<K, V> keyspace) {
    return keyspace.range().in(this).entries();
  }

  /**
   * Returns the rows with a prefix. For other ranges, pages or only keys, use {@link RowRange#in}.
   */
  public <K, V> Stream<Entry<K, V>> scan(Keyspace<K, V> keyspace, K prefix) {
    return keyspace.range(prefix).in(this).entries();
  }

  /** Releases the snapshot. Never throws: the cluster repeats a release that misses a node. */
  @Override
  public void close() {
    raw.close();
  }

  /** Returns a text with the id that {@code kv admin snapshot list} shows. */
  @Override
  public String toString() {
    return raw.toString();
  }
}
