package io.capstan;

import io.capstan.client.merge.AsyncCounters;
import java.util.Objects;

/**
 * Counters that are added to on any side of a partition; nothing is lost, and nothing counts twice.
 *
 * <p>Thread safety: safe for use by several threads.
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

  /** The value of a counter; 0 when nobody has added to it. */
  public long get(K key) {
    Call.checkMayBlock();
    return Call.await(
        caller.read("get", key, sender -> counters.get(key(key)).thenApply(sender::answered)));
  }

  /**
   * Adds to a counter; the delta may be below 0.
   *
   * @throws OutcomeUnknownException do not add the same again then: it counts with the next
   *     addition that succeeds, and that may be one of 0
   */
  public void add(K key, long delta) {
    Call.checkMayBlock();
    Call.await(caller.write("add", key, sender -> counters.add(key(key), delta)));
  }

  /**
   * Adds to a counter once for each request id, such as that of an order: a second call with the
   * same id and delta changes nothing, from whichever process it comes. Each id leaves a small row
   * with the counter for ever, and {@link #get} reads them all.
   *
   * @throws OutcomeUnknownException call it again then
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
