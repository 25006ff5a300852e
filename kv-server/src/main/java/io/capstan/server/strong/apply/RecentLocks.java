package io.capstan.server.strong.apply;

import io.capstan.server.core.transaction.Claim;

/**
 * The keys that the intents of a shard's last few entries have locked. Keys share a fixed table by
 * their hashes, so an answer is only a hint. Not thread-safe.
 */
final class RecentLocks {
  /** Enough entries for each of several transactions on one row to take its turn. */
  private static final int ENTRIES = 32;

  private static final int SLOTS = 509;

  private final int[] hashes = new int[SLOTS];
  private final long[] forgottenAt = new long[SLOTS];

  void add(Claim claim, long index) {
    for (Claim.Key key : claim.keys().keySet()) {
      int slot = Math.floorMod(key.hashCode(), SLOTS);
      hashes[slot] = key.hashCode();
      forgottenAt[slot] = index + ENTRIES;
    }
  }

  /** Returns true if one of the claim's keys was locked shortly before a log index. */
  boolean includeAnyOf(Claim claim, long index) {
    for (Claim.Key key : claim.keys().keySet()) {
      int slot = Math.floorMod(key.hashCode(), SLOTS);
      if (hashes[slot] == key.hashCode() && index < forgottenAt[slot]) {
        return true;
      }
    }
    return false;
  }
}
