package io.capstan;

import java.time.Duration;

/** How fresh a read must be. */
public final class Level {
  /** Linearizable: it sees every write that ended before it began. */
  public static final Level STRONG = new Level(io.capstan.client.Level.STRONG);

  /** Never older than what its session has seen or written. */
  public static final Level SESSION = new Level(io.capstan.client.Level.SESSION);

  /** Whatever a live replica has. */
  public static final Level EVENTUAL = new Level(io.capstan.client.Level.EVENTUAL);

  private final io.capstan.client.Level level;

  private Level(io.capstan.client.Level level) {
    this.level = level;
  }

  /** Never staler than this; at least 1 ms. */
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
