package io.capstan.server.core;

import io.capstan.log.v1.Intent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * The shared locks on rows with a TTL. Nobody may see such a row expire before its transaction's
 * commit point, so a lock becomes exclusive in the entry that expires its row
 * (protocols/transactions.md R22). Confined to the apply thread.
 */
final class ExpiringChecks {
  /** No shared lock's row expires before this shard time. */
  private long earliestMillis = Long.MAX_VALUE;

  void add(Intent intent) {
    for (Intent.Lock lock : intent.getLocksList()) {
      if (isSharedAndExpires(lock)) {
        earliestMillis = Math.min(earliestMillis, lock.getReadExpiryMillis());
      }
    }
  }

  /** Returns the replacements for those of all intents that share the lock of an expired row. */
  List<Intent> promote(Collection<Intent> intents, long nowMillis) {
    if (nowMillis < earliestMillis) {
      return List.of();
    }
    earliestMillis = Long.MAX_VALUE;
    List<Intent> promoted = new ArrayList<>();
    for (Intent intent : intents) {
      if (intent.getLocksList().stream().anyMatch(lock -> isDue(lock, nowMillis))) {
        promoted.add(promote(intent, nowMillis));
      } else {
        add(intent);
      }
    }
    return Collections.unmodifiableList(promoted);
  }

  private static Intent promote(Intent intent, long nowMillis) {
    Intent.Builder promoted = intent.toBuilder().clearLocks();
    for (Intent.Lock lock : intent.getLocksList()) {
      promoted.addLocks(
          isDue(lock, nowMillis) ? lock.toBuilder().setExclusive(true).build() : lock);
    }
    return promoted.build();
  }

  private static boolean isDue(Intent.Lock lock, long nowMillis) {
    return isSharedAndExpires(lock) && lock.getReadExpiryMillis() <= nowMillis;
  }

  private static boolean isSharedAndExpires(Intent.Lock lock) {
    return !lock.getExclusive() && lock.getReadExpiryMillis() != 0;
  }
}
