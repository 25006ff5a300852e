package io.capstan.server.core;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ShardEntry;

/**
 * The replicated clock of a shard (state-machine.md R9), in milliseconds. Immutable.
 *
 * <p>Rows expire by shard time, and leases by lease time. Both are monotonic, so nothing that has
 * expired reappears, however the wall clocks change.
 *
 * @param millis the shard time
 * @param offsetMillis the amount added to wall-clock time to get shard time; zero until a {@link
 *     #reset}
 * @param leasePauseMillis the amount subtracted from shard time to get lease time
 */
public record ShardTime(long millis, long offsetMillis, long leasePauseMillis) {
  public static final ShardTime ZERO = new ShardTime(0, 0, 0);

  public static ShardTime of(AppliedRecord applied) {
    return new ShardTime(
        applied.getShardTimeMillis(), applied.getTimeOffsetMillis(), applied.getLeasePauseMillis());
  }

  /**
   * Returns the time as of an entry. If there are leases, lease time skips the period between the
   * previous entry and the moment at which the entry's leader began to serve.
   */
  ShardTime advance(ShardEntry entry, boolean hasLeases) {
    long now = Math.max(millis, entry.getTimeMillis() + offsetMillis);
    long leaderless =
        hasLeases && entry.hasLeaderAgeMillis()
            ? Math.max(0, now - entry.getLeaderAgeMillis() - millis)
            : 0;
    return new ShardTime(now, offsetMillis, leasePauseMillis + leaderless);
  }

  /** Returns the time as of an entry, with the lease time of the previous one. */
  ShardTime advanceWithLeasesPaused(ShardEntry entry) {
    long now = advance(entry, false).millis;
    return new ShardTime(now, offsetMillis, leasePauseMillis + now - millis);
  }

  /** Returns the same shard time, rebased to keep advancing with a wall clock that is behind it. */
  ShardTime reset(long wallMillis) {
    return new ShardTime(millis, Math.max(0, millis - wallMillis), leasePauseMillis);
  }

  /** Returns a time that is no earlier than another shard's. Leases are unaffected. */
  ShardTime raiseTo(long wallMillis) {
    long now = Math.max(millis, fromWall(wallMillis));
    return new ShardTime(now, offsetMillis, leasePauseMillis + now - millis);
  }

  /** Converts a wall-clock time to shard time, saturating at {@link Long#MAX_VALUE}. */
  long fromWall(long wallMillis) {
    return Math.min(wallMillis, Long.MAX_VALUE - offsetMillis) + offsetMillis;
  }

  long leaseMillis() {
    return millis - leasePauseMillis;
  }

  /** Converts a shard time to wall-clock time. {@link Long#MAX_VALUE} stays "never". */
  public long toWall(long shardMillis) {
    return shardMillis == Long.MAX_VALUE ? shardMillis : shardMillis - offsetMillis;
  }

  /** Converts a lease time to wall-clock time. {@link Long#MAX_VALUE} stays "never". */
  long leaseToWall(long leaseMillis) {
    return leaseMillis == Long.MAX_VALUE ? leaseMillis : toWall(leaseMillis + leasePauseMillis);
  }

  /** Converts a wall-clock time to lease time, which is never before that of the last entry. */
  public long wallToLease(long wallMillis) {
    return Math.max(millis, wallMillis + offsetMillis) - leasePauseMillis;
  }

  /** Converts the expiry of a row that is live in shard time to wall-clock time. */
  public Row withWallExpiry(Row row) {
    return offsetMillis == 0 || row.expiryMillis() == 0
        ? row
        : new Row(row.flags(), toWall(row.expiryMillis()), row.version(), row.payload());
  }
}
