package io.capstan.server.clock;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A clock that is unavailable for a period after its first reading and after each jump. The clocks
 * of all nodes can be hours off at once, before NTP sets them at boot or because the time source is
 * wrong. Thread-safe.
 */
public final class SteadyClock implements LongSupplier {
  private final LongSupplier clock;
  private final Duration retention;
  private final Duration startDelay;
  private final Duration jumpDelay;
  private final Ticker ticker;
  private @Nullable Reading last;
  // The ticker time from which the clock is trusted.
  private long steadyNanos;

  private record Reading(long millis, long nanos) {
    long jumpTo(Reading later) {
      long passed = Duration.ofNanos(later.nanos - nanos).toMillis();
      return Math.abs(later.millis - millis - passed);
    }
  }

  /**
   * Wraps a clock.
   *
   * @param clock supplies epoch milliseconds
   * @param retention how far in the past the decisions based on this clock apply; jumps of up to
   *     half of this are harmless
   * @param delay how long the clock is unavailable
   */
  public SteadyClock(LongSupplier clock, Duration retention, Duration delay, Ticker ticker) {
    this(clock, retention, delay, delay, ticker);
  }

  /** Wraps a clock with separate delays after the first reading and after a jump. */
  SteadyClock(
      LongSupplier clock,
      Duration retention,
      Duration startDelay,
      Duration jumpDelay,
      Ticker ticker) {
    this.clock = clock;
    this.retention = retention;
    this.startDelay = startDelay;
    this.jumpDelay = jumpDelay;
    this.ticker = ticker;
  }

  /**
   * Returns the current time. Only jumps between two calls are detected.
   *
   * @throws CapstanException CLOCK_SKEW during the delay, or any error from the underlying clock
   */
  @Override
  public synchronized long getAsLong() {
    Reading now = new Reading(clock.getAsLong(), ticker.nanos());
    if (last == null || last.jumpTo(now) > retention.toMillis() / 2) {
      steadyNanos = now.nanos + (last == null ? startDelay : jumpDelay).toNanos();
    }
    last = now;
    if (steadyNanos - now.nanos > 0) {
      throw CapstanException.of(
          Failure.CLOCK_SKEW,
          "this node started recently or its clock jumped; the clock will be trusted in %d s"
              .formatted(Duration.ofNanos(steadyNanos - now.nanos).toSeconds() + 1));
    }
    return now.millis;
  }
}
