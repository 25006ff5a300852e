package io.capstan;

import io.capstan.internal.sdk.combine.UpdateTurns;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A view of a keyspace in which no write is lost. Concurrent writes to a key are kept as siblings
 * until a writer that has read them replaces them.
 *
 * <p>Thread safety: immutable if the resolver is.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Siblings<K, V> extends CrdtView<Siblings<K, V>> {
  private final AsyncSiblings<K, V> async;

  Siblings(AsyncSiblings<K, V> async) {
    this.async = async;
  }

  @Override
  Siblings<K, V> with(UnaryOperator<Caller> change) {
    return new Siblings<>(async.with(change));
  }

  /** Returns a non-blocking view with the same options. */
  public AsyncSiblings<K, V> async() {
    return async;
  }

  private AsyncSiblings<K, V> blocking() {
    return async.with(Caller::blocking);
  }

  /** Returns the value of a key, merged by the resolver if there are siblings. */
  public Optional<V> get(K key) {
    return async.resolved(getAll(key));
  }

  /** Returns all siblings of a key, newest first. */
  public List<V> getAll(K key) {
    return Call.await(blocking().getAll(key));
  }

  /**
   * Returns all siblings of a key with their causal context, for a later {@link #put} or {@link
   * #delete} by any client.
   */
  public SiblingValues<V> read(K key) {
    return Call.await(blocking().read(key));
  }

  /** Like {@link #put(Object, Object, Seen, Duration)}, but the value does not expire. */
  public Version put(K key, V value, Seen seen) {
    return put(key, value, seen, Duration.ZERO);
  }

  /**
   * Writes a value that replaces the siblings in {@code seen}. All other siblings remain.
   *
   * @param seen the context of a {@link #read} of the same key, or {@link Seen#NOTHING}
   * @param ttl the value's time to live, or zero for no expiration
   * @return the version of the write
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Version put(K key, V value, Seen seen, Duration ttl) {
    return Call.await(blocking().put(key, value, seen, ttl));
  }

  /**
   * Deletes the siblings in {@code seen}. All other siblings remain.
   *
   * @param seen the context of a {@link #read} of the same key
   * @throws OutcomeUnknownException if the siblings may or may not have been deleted
   */
  public void delete(K key, Seen seen) {
    Call.await(blocking().delete(key, seen));
  }

  /** Like {@link #update(Object, Function, Duration)}, but the new value does not expire. */
  public Optional<V> update(K key, Function<Optional<V>, Optional<V>> change) {
    return update(key, change, Duration.ZERO);
  }

  /**
   * Reads a key and replaces all the siblings it read with the result of {@code change}. Concurrent
   * writes remain as siblings.
   *
   * <p>A client's updates of one key take turns, so that they do not pile up siblings. The wait,
   * the read and the write each take at most the deadline. A call whose wait runs out proceeds out
   * of turn.
   *
   * @param change computes the new value, or returns empty to delete. It runs once, on the calling
   *     thread.
   * @param ttl the new value's time to live, or zero for no expiration
   * @return the new value
   * @throws OutcomeUnknownException if the write may or may not have been applied
   */
  public Optional<V> update(K key, Function<Optional<V>, Optional<V>> change, Duration ttl) {
    UpdateTurns.Turn turn = async.newTurn();
    try {
      SiblingValues<V> read = blocking().readInTurn(key, turn).await();
      Optional<V> changed = change.apply(async.resolved(read.values()));
      var unused = Call.await(blocking().replace(key, changed, read.seen(), ttl));
      return changed;
    } finally {
      turn.end();
    }
  }
}
