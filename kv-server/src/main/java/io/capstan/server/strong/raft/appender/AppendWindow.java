package io.capstan.server.strong.raft.appender;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Flow control for the appends to one follower. While the follower's position is unconfirmed, one
 * append at a time probes it. After an acknowledgment, appends are pipelined. Not thread-safe.
 */
final class AppendWindow {
  private static final int APPENDS_MAX = 16;
  private static final int BYTES_MAX = 2 << 20;

  /**
   * The window of a distant follower, which covers the entries that the nearest majority commits
   * during that follower's round trip.
   */
  private static final int DISTANT_APPENDS_MAX = 128;

  /** The size from which one append would delay the messages of other groups. */
  private static final int BULK_BYTES = 512 << 10;

  /** The inverse of the weight of a new sample in the average latency. */
  private static final int SMOOTHING = 8;

  private static final long OVERDUE_SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

  /** An append in flight, starting at the entry {@code first}. */
  record Append(long first, int bytes, long sentNanos, boolean bulk) {}

  private final Deque<Append> inFlight = new ArrayDeque<>();
  private int bytes;
  private boolean probing = true;
  private int failures;
  private long retryNanos;
  private long latencyNanos;

  boolean isEmpty() {
    return inFlight.isEmpty();
  }

  boolean isBulk() {
    return !inFlight.isEmpty() && inFlight.getLast().bulk();
  }

  boolean isProbing() {
    return probing;
  }

  /** Returns true if a distant follower may get another append, provided that its link has room. */
  boolean hasRoomIfDistant() {
    return !probing && inFlight.size() < DISTANT_APPENDS_MAX;
  }

  boolean hasRoom() {
    return probing ? inFlight.isEmpty() : inFlight.size() < APPENDS_MAX && bytes < BYTES_MAX;
  }

  /**
   * Registers an append. One that follows a bulk append is bulk too, so that it cannot overtake.
   */
  Append add(long first, int size, boolean congested, long now) {
    boolean bulk = size >= BULK_BYTES || (inFlight.isEmpty() ? congested : isBulk());
    Append append = new Append(first, size, now, bulk);
    inFlight.add(append);
    bytes += size;
    return append;
  }

  /** Removes an append and those before it, which its acknowledgment covers. */
  void acknowledge(Append append, long now) {
    while (!inFlight.isEmpty() && inFlight.getFirst().first() <= append.first()) {
      bytes -= inFlight.removeFirst().bytes();
    }
    long sample = now - append.sentNanos();
    latencyNanos += latencyNanos == 0 ? sample : (sample - latencyNanos) / SMOOTHING;
    probing = false;
    clearBackoff();
  }

  void clearBackoff() {
    failures = 0;
    retryNanos = 0;
  }

  /** Returns the first entry in flight, or {@code next} if there is none. */
  long firstUnacknowledged(long next) {
    return inFlight.isEmpty() ? next : inFlight.getFirst().first();
  }

  /** Abandons the appends in flight, and backs off before the next probe. */
  void reset(long now) {
    inFlight.clear();
    bytes = 0;
    probing = true;
    retryNanos = now + TimeUnit.MILLISECONDS.toNanos(backoffMillis(++failures));
  }

  /** The first retries are quick, because the search for a matching entry takes several. */
  private static long backoffMillis(int failures) {
    if (failures <= 10) {
      return 1;
    }
    return failures <= 60 ? 100 : 500;
  }

  /** Returns the earliest time for the next probe. */
  long retryNanos() {
    return retryNanos;
  }

  /** Returns the moving average of the time to an acknowledgment. */
  long latencyNanos() {
    return latencyNanos;
  }

  /** Returns the time from which the oldest append in flight counts as unusually slow. */
  long overdueNanos() {
    return inFlight.isEmpty()
        ? Long.MAX_VALUE
        : inFlight.getFirst().sentNanos() + 2 * latencyNanos + OVERDUE_SLACK_NANOS;
  }
}
