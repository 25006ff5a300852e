package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.merge.AsyncSets;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * CRDT sets (observed-remove sets) that can be modified on any side of a network partition. An add
 * wins over a concurrent removal of the same element. Immutable.
 *
 * @param <K> the type of keys
 * @param <E> the type of elements
 */
public final class Sets<K, E> {
  private final AsyncKeyspace<K, E> rows;
  private final Caller caller;

  Sets(AsyncKeyspace<K, E> rows, Caller caller) {
    this.rows = rows;
    this.caller = caller;
  }

  /** Returns the elements of a set, ordered by their encoded bytes. */
  public Set<E> get(K key) {
    Call.checkMayBlock();
    return Call.await(
        caller.read(
            "get",
            key,
            sender ->
                new AsyncSets(sender.keyspace())
                    .get(rows.key(key))
                    .thenApply(sender::answered)
                    .thenApply(
                        found -> {
                          Set<E> elements = new LinkedHashSet<>();
                          for (ByteString element : found) {
                            elements.add(rows.value(key, element.toByteArray()));
                          }
                          return elements;
                        })));
  }

  /** Returns whether a set contains {@code element}, comparing encoded bytes. */
  public boolean contains(K key, E element) {
    Call.checkMayBlock();
    return Call.await(
        caller.read(
            "contains",
            key,
            sender ->
                new AsyncSets(sender.keyspace()).contains(rows.key(key), rows.value(element))));
  }

  /**
   * Adds an element, creating the set if necessary.
   *
   * @throws OutcomeUnknownException if the element may or may not have been added; the call can be
   *     repeated
   */
  public void add(K key, E element) {
    Call.checkMayBlock();
    Call.await(
        caller.write(
            "add",
            key,
            sender -> new AsyncSets(sender.keyspace()).add(rows.key(key), rows.value(element))));
  }

  /**
   * Removes an element and returns whether it was present.
   *
   * @throws OutcomeUnknownException if the element may or may not have been removed
   */
  public boolean remove(K key, E element) {
    Call.checkMayBlock();
    return Call.await(
        caller.write(
            "remove",
            key,
            sender -> new AsyncSets(sender.keyspace()).remove(rows.key(key), rows.value(element))));
  }
}
