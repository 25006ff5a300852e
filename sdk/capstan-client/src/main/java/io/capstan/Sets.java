package io.capstan;

import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * CRDT sets (observed-remove sets) that can be modified on any side of a network partition. An add
 * wins over a concurrent removal of the same element. Immutable.
 *
 * @param <K> the type of keys
 * @param <E> the type of elements
 */
public final class Sets<K, E> extends CrdtView<Sets<K, E>> {
  private final AsyncSets<K, E> async;

  Sets(AsyncSets<K, E> async) {
    this.async = async;
  }

  @Override
  Sets<K, E> with(UnaryOperator<Caller> change) {
    return new Sets<>(async.with(change));
  }

  /** Returns a non-blocking view with the same options. */
  public AsyncSets<K, E> async() {
    return async;
  }

  private AsyncSets<K, E> blocking() {
    return async.with(Caller::blocking);
  }

  /** Returns the elements of a set, ordered by their encoded bytes. */
  public Set<E> get(K key) {
    return Call.await(blocking().get(key));
  }

  /** Returns whether a set contains {@code element}, comparing encoded bytes. */
  public boolean contains(K key, E element) {
    return Call.await(blocking().contains(key, element));
  }

  /**
   * Adds an element, creating the set if necessary.
   *
   * @throws OutcomeUnknownException if the element may or may not have been added; the call can be
   *     repeated
   */
  public void add(K key, E element) {
    Call.await(blocking().add(key, element));
  }

  /**
   * Removes an element and returns whether it was present.
   *
   * @throws OutcomeUnknownException if the element may or may not have been removed
   */
  public boolean remove(K key, E element) {
    return Call.await(blocking().remove(key, element));
  }
}
