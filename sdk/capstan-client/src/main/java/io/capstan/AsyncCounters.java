package io.capstan;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The non-blocking counterpart of {@link Counters}, which documents each operation. Futures
 * complete like those of {@link AsyncKeyspace}. Immutable.
 *
 * @param <K> the type of keys
 */
public final class AsyncCounters<K> extends CrdtView<AsyncCounters<K>> {
  private final AsyncKeyspace<K, ?> rows;
  private final Caller caller;

  AsyncCounters(AsyncKeyspace<K, ?> rows, Caller caller) {
    this.rows = rows;
    this.caller = caller;
  }

  @Override
  AsyncCounters<K> with(UnaryOperator<Caller> change) {
    return new AsyncCounters<>(rows, change.apply(caller));
  }

  /** Reads the value of a counter, which is 0 if nothing has been added to it. */
  public CompletableFuture<Long> get(K key) {
    return caller.read(
        "get", key, sender -> counters(sender).get(rows.key(key)).thenApply(sender::answered));
  }

  /**
   * Adds {@code delta} to a counter. Do not repeat an addition whose outcome is unknown.
   *
   * @see Counters#add(Object, long)
   */
  public CompletableFuture<Void> add(K key, long delta) {
    return caller.write("add", key, sender -> counters(sender).add(rows.key(key), delta));
  }

  /**
   * Adds {@code delta} to a counter once per request id.
   *
   * @see Counters#add(Object, long, String)
   */
  public CompletableFuture<Void> add(K key, long delta, String requestId) {
    byte[] id = Codec.utf8().encode(Objects.requireNonNull(requestId, "the request id is null"));
    return caller.write("add", key, sender -> counters(sender).add(rows.key(key), delta, id));
  }

  /**
   * Deletes a counter. Concurrent additions survive.
   *
   * @see Counters#delete
   */
  public CompletableFuture<Void> delete(K key) {
    return caller.write("delete", key, sender -> counters(sender).delete(rows.key(key)));
  }

  private static io.capstan.client.merge.AsyncCounters counters(Caller sender) {
    return new io.capstan.client.merge.AsyncCounters(sender.keyspace());
  }
}
