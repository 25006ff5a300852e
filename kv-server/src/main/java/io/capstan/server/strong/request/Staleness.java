package io.capstan.server.strong.request;

import io.capstan.runtime.Ticker;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An upper bound on the staleness of a replica's rows (reads.md R10).
 *
 * <p>A {@link Mark} is taken before the leader is probed, and is proved once the replica has
 * applied the leader's commit index. From then on the rows are at least as recent as the mark. The
 * mark's age is the larger of the monotonic and wall-clock ages, plus a drift margin, because
 * suspending the machine stops the monotonic clock and an operator may set the wall clock back.
 * Thread-safe.
 */
final class Staleness {
  /** The assumed maximum clock drift is one part in this many. */
  private static final long DRIFT_DIVISOR = 1000;

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Ticker ticker;
  private final InstantSource clock;
  private final AtomicReference<@Nullable Mark> newest = new AtomicReference<>();

  Staleness(Ticker ticker, InstantSource clock) {
    this.ticker = ticker;
    this.clock = clock;
  }

  /** A reading of this node's monotonic and wall clocks. */
  record Mark(long monotonicNanos, long wallMillis) {
    boolean laterThan(Mark other) {
      return monotonicNanos - other.monotonicNanos > 0;
    }
  }

  Mark mark() {
    return new Mark(ticker.nanos(), clock.millis());
  }

  /**
   * Records that the rows are at least as recent as {@code mark}. Has no effect if a later mark has
   * already been proved.
   */
  void proved(Mark mark) {
    newest.accumulateAndGet(
        mark, (held, proved) -> held == null || mark.laterThan(held) ? mark : held);
  }

  /** Returns the current bound, or empty if no mark has been proved. */
  OptionalLong boundMillis() {
    Mark held = newest.get();
    return held == null ? OptionalLong.empty() : OptionalLong.of(boundMillis(held, mark()));
  }

  static long boundMillis(Mark proved, Mark now) {
    long monotonicNanos = Math.max(0, now.monotonicNanos() - proved.monotonicNanos());
    long monotonicMillis = (monotonicNanos + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI;
    // Add 1 ms because the wall clock truncates to milliseconds.
    long wallMillis = Math.max(0, now.wallMillis() - proved.wallMillis()) + 1;
    long elapsed = Math.max(monotonicMillis, wallMillis);
    return elapsed + elapsed / DRIFT_DIVISOR + 1;
  }
}
