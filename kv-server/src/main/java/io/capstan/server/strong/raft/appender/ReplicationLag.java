package io.capstan.server.strong.raft.appender;

/**
 * The time that a follower takes to reach what was the end of the leader's log. Unlike a number of
 * entries, it does not depend on their size or rate. Not thread-safe.
 */
final class ReplicationLag {
  private long targetIndex = -1;
  private long targetNanos;
  private long previousLagNanos;

  /** Records the follower's and the leader's last index, and returns the lag in nanoseconds. */
  long update(long matchIndex, long lastIndex, long now) {
    if (matchIndex >= lastIndex) {
      targetIndex = -1;
      return 0;
    }
    if (matchIndex >= targetIndex) {
      previousLagNanos = targetIndex < 0 ? 0 : now - targetNanos;
      targetIndex = lastIndex;
      targetNanos = now;
    }
    return Math.max(previousLagNanos, now - targetNanos);
  }
}
