package io.capstan;

import io.capstan.client.merge.AsyncCounters;
import java.util.Objects;

/**
 * CRDT counters that accept additions on any side of a network partition. No addition is lost or
 * counted twice. Thread-safe.
 *
 * @param <K> the type of keys
 */
public final class Counters<K> {
  private final Caller caller;
  private final Codec<K> keys;
  private final AsyncCounters counters;

  Counters(Caller caller, Codec<K> keys, AsyncCounters counters) {
    this.caller = caller;
    this.keys = keys;
    this.counters = counters;
  }

  /** Returns the value of a counter, or 0 if nothing has been added to it. */
  public long get(K key) {
    Call.checkMayBlock();
    return Call.await(
        caller.read("get", key, sender -> counters.get(key(key)).thenApply(sender::answered)));
  }

  /**
   * Adds {@code delta}, which may be negative, to a counter.
   *
   * @throws OutcomeUnknownException if the addition may not have been stored. Do not repeat it:
   *     this client's next successful addition to the counter includes it, even an addition of 0.
   */
  public void add(K key, long delta) {
    Call.checkMayBlock();
    Call.await(caller.write("add", key, sender -> counters.add(key(key), delta)));
  }

  /**
   * Adds {@code delta} to a counter once per request id, such as an order id. Repeating the call
   * with the same id and delta, from any process, has no effect. Each id permanently adds a small
   * row to the counter, and {@link #get} reads all of these rows.
   *
   * @throws OutcomeUnknownException if the addition may not have been stored; repeat the call
   */
  public void add(K key, long delta, String requestId) {
    Call.checkMayBlock();
    byte[] id = Codec.utf8().encode(Objects.requireNonNull(requestId, "the request id is null"));
    Call.await(caller.write("add", key, sender -> counters.add(key(key), delta, id)));
  }

  private byte[] key(K key) {
    return keys.encode(Objects.requireNonNull(key, "the key is null"));
  }
}
