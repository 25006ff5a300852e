package io.capstan;

import java.util.function.UnaryOperator;

/**
 * CRDT counters that accept additions on any side of a network partition. No addition is lost or
 * counted twice. Immutable.
 *
 * @param <K> the type of keys
 */
public final class Counters<K> extends CrdtView<Counters<K>> {
  private final AsyncCounters<K> async;

  Counters(AsyncCounters<K> async) {
    this.async = async;
  }

  @Override
  Counters<K> with(UnaryOperator<Caller> change) {
    return new Counters<>(async.with(change));
  }

  /** Returns a non-blocking view with the same options. */
  public AsyncCounters<K> async() {
    return async;
  }

  private AsyncCounters<K> blocking() {
    return async.with(Caller::blocking);
  }

  /** Returns the value of a counter, or 0 if nothing has been added to it. */
  public long get(K key) {
    return Call.await(blocking().get(key));
  }

  /**
   * Adds {@code delta}, which may be negative, to a counter.
   *
   * @throws OutcomeUnknownException if the addition may not have been stored. Do not repeat it:
   *     this client's next successful addition to the counter includes it, even an addition of 0,
   *     if it follows within about half an hour.
   */
  public void add(K key, long delta) {
    Call.await(blocking().add(key, delta));
  }

  /**
   * Adds {@code delta} to a counter once per request id, such as an order id. Repeating the call
   * with the same id and delta, from any process, has no effect. Each id is stored permanently in a
   * small row.
   *
   * @throws OutcomeUnknownException if the addition may not have been stored; repeat the call
   */
  public void add(K key, long delta, String requestId) {
    Call.await(blocking().add(key, delta, requestId));
  }

  /**
   * Deletes a counter by reading it and removing the additions that the read observed. Concurrent
   * additions survive.
   *
   * @throws RefusedException if the cluster has not finished its upgrade from release 2
   * @throws OutcomeUnknownException if the counter may or may not have been deleted
   */
  public void delete(K key) {
    Call.await(blocking().delete(key));
  }
}
