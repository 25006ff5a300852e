package io.capstan;

import java.time.Duration;

/** The consistency level of a read. */
public final class Level {
  /** Linearizable: the read sees every write that completed before it started. */
  public static final Level STRONG = new Level(io.capstan.client.Level.STRONG);

  /** The read is at least as recent as everything its {@link Session} has read or written. */
  public static final Level SESSION = new Level(io.capstan.client.Level.SESSION);

  /** The read returns the state of any available replica, which may be stale. */
  public static final Level EVENTUAL = new Level(io.capstan.client.Level.EVENTUAL);

  private final io.capstan.client.Level level;

  private Level(io.capstan.client.Level level) {
    this.level = level;
  }

  /**
   * Returns a level whose reads are stale by at most {@code staleness}.
   *
   * @throws IllegalArgumentException if {@code staleness} is under 1 ms or over about 24 days
   */
  public static Level bounded(Duration staleness) {
    return new Level(io.capstan.client.Level.bounded(staleness));
  }

  io.capstan.client.Level raw() {
    return level;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Level that && level.equals(that.level);
  }

  @Override
  public int hashCode() {
    return level.hashCode();
  }

  @Override
  public String toString() {
    return level.kind()
        + level.maxStaleness().map(bound -> " " + bound.toMillis() + " ms").orElse("");
  }
}
