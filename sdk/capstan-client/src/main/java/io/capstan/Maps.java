package io.capstan;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * CRDT maps (observed-remove maps) whose fields can be written individually on any side of a
 * network partition. A put wins over a concurrent removal of the same field. Among concurrent puts,
 * the last writer wins. Immutable.
 *
 * @param <K> the type of keys
 * @param <F> the type of field names
 * @param <V> the type of field values
 */
public final class Maps<K, F, V> extends CrdtView<Maps<K, F, V>> {
  private final AsyncMaps<K, F, V> async;

  Maps(AsyncMaps<K, F, V> async) {
    this.async = async;
  }

  @Override
  Maps<K, F, V> with(UnaryOperator<Caller> change) {
    return new Maps<>(async.with(change));
  }

  /** Returns a non-blocking view with the same options. */
  public AsyncMaps<K, F, V> async() {
    return async;
  }

  private AsyncMaps<K, F, V> blocking() {
    return async.with(Caller::blocking);
  }

  /** Returns all fields of a map, ordered by their encoded names. */
  public Map<F, V> get(K key) {
    return Call.await(blocking().get(key));
  }

  /** Returns the value of one field, or empty if the map has no such field. */
  public Optional<V> get(K key, F field) {
    return Call.await(blocking().get(key, field));
  }

  /** Like {@link #put(Object, Object, Object, Duration)}, but the field does not expire. */
  public void put(K key, F field, V value) {
    put(key, field, value, Duration.ZERO);
  }

  /**
   * Writes one field.
   *
   * @param ttl the field's time to live, or zero for no expiration
   * @throws OutcomeUnknownException if the field may or may not have been written
   */
  public void put(K key, F field, V value, Duration ttl) {
    Call.await(blocking().put(key, field, value, ttl));
  }

  /**
   * Removes one field and returns whether it existed.
   *
   * @throws OutcomeUnknownException if the field may or may not have been removed
   */
  public boolean remove(K key, F field) {
    return Call.await(blocking().remove(key, field));
  }
}
