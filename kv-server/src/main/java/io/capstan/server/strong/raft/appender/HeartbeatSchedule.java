package io.capstan.server.strong.raft.appender;

import java.util.concurrent.TimeUnit;

/**
 * The timing of the empty appends to one follower. Times are in nanoseconds since the node's event
 * loop started. Not thread-safe.
 *
 * <p>Periodic heartbeats fall on multiples of their interval, so that those of all idle groups
 * share one frame.
 *
 * <p>A follower applies an entry once a later message marks it committed. If no entry follows, a
 * heartbeat carries this commit notice. For a follower with readers, it is sent after twice the
 * append latency, between 1 and 10 ms, which gives writers that were just acknowledged time to send
 * their next request. Without readers, it waits until the group has gone quiet. It does not wait at
 * all if a read at the follower needs it.
 */
final class HeartbeatSchedule {
  private static final long NOTICE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long NOTICE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A periodic heartbeat is skipped after a contact within the interval divided by this. */
  private static final int SKIP_DIVISOR = 8;

  private final long intervalNanos;
  private long contactNanos;
  private long acknowledgedNanos;
  private long readersNanos;
  private long awaitedCommit = Long.MIN_VALUE;

  /** Creates a schedule that assumes readers until the follower has had time to report them. */
  HeartbeatSchedule(long intervalNanos, long now) {
    this.intervalNanos = intervalNanos;
    this.contactNanos = now;
    this.readersNanos = now;
  }

  void heartbeatSent(long now) {
    contactNanos = now;
  }

  /** Records an append. An unanswered one is no contact, because the disk may have stalled. */
  void appendAcknowledged(long sentNanos, long now) {
    contactNanos = Math.max(contactNanos, sentNanos);
    acknowledgedNanos = now;
  }

  void readersReported(long now) {
    readersNanos = now;
  }

  /** Records that a read at the follower waits until it has applied this index. */
  void commitAwaited(long index) {
    awaitedCommit = Math.max(awaitedCommit, index);
  }

  boolean hasReaders(long now) {
    return now - readersNanos < 2 * intervalNanos;
  }

  long periodicDueNanos() {
    return ((contactNanos + intervalNanos / SKIP_DIVISOR) / intervalNanos + 1) * intervalNanos;
  }

  long commitNoticeDueNanos(long notifiedCommit, long latencyNanos, long now) {
    if (notifiedCommit < awaitedCommit) {
      return now;
    }
    long prompt = Math.max(NOTICE_NANOS_MIN, Math.min(NOTICE_NANOS_MAX, 2 * latencyNanos));
    return acknowledgedNanos + (hasReaders(now) ? prompt : QUIET_NANOS);
  }
}
