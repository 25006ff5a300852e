package io.capstan.runtime;

import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.random.RandomGenerator;

/**
 * A generator of one writer's stamps (hybrid logical clock timestamps). Stamps are unique. Each is
 * later than every stamp that {@link #next(long)} has issued or {@link #seen} has recorded, unless
 * the clock is reset after a {@linkplain #rejected rejection} (quorums.md Q1). Thread-safe.
 */
public final class Stamper {
  /**
   * Two stamps can have the same time. The sequence number between them stays free for the
   * tombstone that a node derives from the first.
   */
  private static final int SEQUENCE_STEP = 2;

  private final long writerHigh;
  private final long writerLow;

  // Guarded by this.
  private HybridTime last = HybridTime.ZERO;
  private HybridTime rejected = HybridTime.ZERO;
  private long sequence;

  /**
   * Creates a generator with a new writer id.
   *
   * @param random the source of the 128-bit writer id; must yield a different id after a process
   *     restart
   */
  public Stamper(RandomGenerator random) {
    this.writerHigh = random.nextLong();
    this.writerLow = random.nextLong();
  }

  /**
   * Returns the stamp for the next write.
   *
   * @param nowMillis the wall-clock time in milliseconds since the Unix epoch
   */
  public Stamp next(long nowMillis) {
    return issue(nowMillis, HybridTime.ZERO);
  }

  /**
   * Returns the stamp for a write that must be later than {@code predecessor}. The predecessor does
   * not advance this clock, so it cannot cause other writes to be rejected.
   *
   * @param nowMillis the wall-clock time in milliseconds since the Unix epoch
   */
  public Stamp nextAfter(Stamp predecessor, long nowMillis) {
    return issue(nowMillis, predecessor.time());
  }

  private synchronized Stamp issue(long nowMillis, HybridTime after) {
    if (rejected.millis() > nowMillis) {
      last = HybridTime.ZERO;
      rejected = HybridTime.ZERO;
    }
    last = last.tick(nowMillis);
    HybridTime time = last.compareTo(after) > 0 ? last : after.tick(nowMillis);
    sequence += SEQUENCE_STEP;
    return new Stamp(time, writerHigh, writerLow, sequence);
  }

  /** Records a stamp that the cluster has accepted, so that all subsequent stamps are later. */
  public synchronized void seen(Stamp stamp) {
    if (stamp.time().compareTo(last) > 0) {
      last = stamp.time();
    }
    if (stamp.time().compareTo(rejected) >= 0) {
      rejected = HybridTime.ZERO;
    }
  }

  /**
   * Records that a stamp was rejected as too far in the future. If this clock has reached that
   * stamp, it is reset to the wall clock as soon as the wall clock, too, is behind the stamp.
   */
  public synchronized void rejected(Stamp stamp) {
    if (stamp.time().compareTo(last) <= 0 && stamp.time().compareTo(rejected) > 0) {
      rejected = stamp.time();
    }
  }
}
