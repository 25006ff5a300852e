package io.capstan.server.strong.log;

import io.capstan.log.v1.ShardEntry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;

/** The wall clock used by STRONG shards (state-machine.md R9). Thread-safe. */
public interface ShardClock {
  /** Returns a clock that trusts its source, and stamps entries as release 2 does. */
  static ShardClock unchecked(InstantSource source) {
    return source::millis;
  }

  /** Returns the time in milliseconds since 1970. Never blocks. */
  long millis();

  /**
   * Returns true if a majority of clocks agree; if not, {@link #millis} is a conservative guess.
   */
  default boolean isConfirmed() {
    return true;
  }

  /** Sets the times of a log entry. May block briefly, until this clock has been checked. */
  default void stamp(ShardEntry.Builder entry, Supplier<Duration> leaderAge) {
    entry.setTimeMillis(millis());
  }
}
