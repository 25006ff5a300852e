package io.capstan.server.core;

import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.protocol.DecimalNumber;
import io.capstan.server.core.transaction.CombinedPlans;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The changes that a committed intent makes to rows (protocols/transactions.md R22). Stateless. */
public final class IntentEffects {
  /**
   * The most that a commit postpones an expiry. Without a limit, one shard whose time is far ahead
   * would lengthen TTLs in the others, and resetting its time would not repair them.
   */
  private static final long EXPIRY_DELAY_MILLIS_MAX = 60_000;

  private IntentEffects() {}

  /**
   * Returns the change that a reader must see for a lock of a committed, unresolved intent. The
   * expiry is in shard time, and a row that has already expired is removed.
   *
   * <p>Several intents can add to one row. The reader must apply all committed ones, in any order.
   * The sum's version is then never that of another value of the row.
   *
   * @param current the stored row, or the result of the previous addition
   */
  public static Effect of(
      Intent.Lock lock, @Nullable Row current, CommitRecord commit, ShardTime time) {
    Effect effect =
        lock.hasAddition()
            ? sum(lock.getAddition(), current)
            : replacement(
                lock,
                (LogVersion) Version.parse(commit.getVersion().toByteArray()),
                commit.getTimeMillis());
    return effect instanceof Effect.Store store && !store.row().isLiveAt(time.millis())
        ? Effect.REMOVE
        : effect;
  }

  /** Returns the effect of a lock without an addition. A commit time of 0 is unknown. */
  static Effect replacement(Intent.Lock lock, LogVersion committed, long commitMillis) {
    if (lock.hasPut()) {
      Version version = CombinedPlans.version(committed, lock.getMember());
      return new Effect.Store(new Row(0, expiry(lock, commitMillis), version, lock.getPut()));
    }
    return lock.hasDelete() ? Effect.REMOVE : Effect.NONE;
  }

  /**
   * Moves the start of a TTL to the commit time. Adding a difference keeps the result independent
   * of the shard's time offset, which may change while the intent exists.
   */
  private static long expiry(Intent.Lock lock, long commitMillis) {
    long elapsed = lock.hasTtlStartMillis() ? commitMillis - lock.getTtlStartMillis() : 0;
    long delay = Math.max(0, Math.min(elapsed, EXPIRY_DELAY_MILLIS_MAX));
    return Math.min(lock.getExpiryMillis(), Long.MAX_VALUE - delay) + delay;
  }

  /**
   * Returns the sum with the row's next version. The row is absent only if its keyspace is gone.
   */
  static Effect sum(Intent.Addition addition, @Nullable Row current) {
    OptionalLong before =
        current == null ? OptionalLong.empty() : DecimalNumber.parse(current.payload());
    if (current == null || before.isEmpty()) {
      return Effect.NONE;
    }
    long next = Math.max(((LogVersion) current.version()).number() + 1, addition.getMinVersion());
    return new Effect.Store(
        Row.of(version(next), DecimalNumber.format(before.getAsLong() + addition.getDelta())));
  }

  /** Returns the version with the given {@link LogVersion#number}. */
  static LogVersion version(long number) {
    return new LogVersion(
        number >> LogVersion.POSITION_BITS, (int) (number % (1 << LogVersion.POSITION_BITS)));
  }
}
