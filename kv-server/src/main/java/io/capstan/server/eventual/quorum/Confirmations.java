package io.capstan.server.eventual.quorum;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTree;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * A coordinator's counts of confirmed reads, and the depths at which its peers can compare leaves.
 * Thread-safe.
 */
public final class Confirmations {
  /** The lifetime of the recorded depths, after which a peer may have deepened its tree. */
  private static final long DEPTHS_NANOS = Duration.ofSeconds(30).toNanos();

  private final Ticker ticker;
  private final LongAdder confirmed = new LongAdder();
  private final LongAdder unconfirmed = new LongAdder();
  private final Map<KeyspaceSlice, Integer> depths = new ConcurrentHashMap<>();
  private volatile long clearedNanos;

  Confirmations(Ticker ticker) {
    this.ticker = ticker;
    this.clearedNanos = ticker.nanos();
  }

  /** Returns the number of rows that a further replica confirmed without reading them. */
  public long confirmed() {
    return confirmed.sum();
  }

  /** Returns the number of rows that a further replica had to read. */
  public long unconfirmed() {
    return unconfirmed.sum();
  }

  int bitsMax(ReplicaKey key) {
    return depths.getOrDefault(
        new KeyspaceSlice(key.keyspaceIncarnation(), key.slice()), MerkleTree.BITS_MAX);
  }

  void recordUnconfirmed(int keys) {
    unconfirmed.add(keys);
  }

  void record(int keyspaceIncarnation, int keys, Confirmation<?> response) {
    int count = response.confirmed().cardinality();
    confirmed.add(count);
    if (count < keys) {
      recordUnconfirmed(keys - count);
      if (ticker.nanos() - clearedNanos > DEPTHS_NANOS) {
        clearedNanos = ticker.nanos();
        depths.clear();
      }
      response
          .depths()
          .forEach((slice, bits) ->
              depths.merge(new KeyspaceSlice(keyspaceIncarnation, slice), bits, Math::min));
    }
  }
}
