package io.capstan;

import com.google.protobuf.ByteString;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The non-blocking counterpart of {@link Sets}, which documents each operation. Futures complete
 * like those of {@link AsyncKeyspace}. Immutable.
 *
 * @param <K> the type of keys
 * @param <E> the type of elements
 */
public final class AsyncSets<K, E> extends CrdtView<AsyncSets<K, E>> {
  private final AsyncKeyspace<K, E> rows;
  private final Caller caller;

  AsyncSets(AsyncKeyspace<K, E> rows, Caller caller) {
    this.rows = rows;
    this.caller = caller;
  }

  @Override
  AsyncSets<K, E> with(UnaryOperator<Caller> change) {
    return new AsyncSets<>(rows, change.apply(caller));
  }

  /** Reads the elements of a set, ordered by their encoded bytes. */
  public CompletableFuture<Set<E>> get(K key) {
    return caller.read(
        "get",
        key,
        sender -> sets(sender).get(rows.key(key)).thenApply(sender::answered),
        found -> decoded(key, found));
  }

  private Set<E> decoded(K key, Set<ByteString> found) {
    Set<E> elements = new LinkedHashSet<>();
    found.forEach(element -> elements.add(rows.value(key, element.toByteArray())));
    return elements;
  }

  /** Checks whether a set contains {@code element}, comparing encoded bytes. */
  public CompletableFuture<Boolean> contains(K key, E element) {
    return caller.read(
        "contains",
        key,
        sender -> any(element, bytes -> sets(sender).contains(rows.key(key), bytes)));
  }

  /** Adds an element, creating the set if necessary. */
  public CompletableFuture<Void> add(K key, E element) {
    return caller.write(
        "add", key, sender -> sets(sender).add(rows.key(key), rows.element(element).get(0)));
  }

  /** Removes an element. The result is whether it was present. */
  public CompletableFuture<Boolean> remove(K key, E element) {
    return caller.write(
        "remove", key, sender -> any(element, bytes -> sets(sender).remove(rows.key(key), bytes)));
  }

  /** Makes the call for each encoding of the element. The result is true if any call's is. */
  private CompletionStage<Boolean> any(E element, Function<byte[], CompletionStage<Boolean>> call) {
    CompletionStage<Boolean> result = CompletableFuture.completedStage(false);
    for (byte[] bytes : rows.element(element)) {
      result = result.thenCompose(before -> call.apply(bytes).thenApply(now -> before || now));
    }
    return result;
  }

  private static io.capstan.client.merge.AsyncSets sets(Caller sender) {
    return new io.capstan.client.merge.AsyncSets(sender.keyspace());
  }
}
