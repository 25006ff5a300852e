package io.capstan.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The consistency level of a read. See {@code docs/guide/guarantees.md} for the guarantees.
 *
 * @param kind the guarantee
 * @param maxStaleness the staleness bound, present only for {@link Kind#BOUNDED}
 */
public record Level(Kind kind, Optional<Duration> maxStaleness) {
  /** The consistency guarantees, weakest last. */
  public enum Kind {
    /** The keyspace's default level, or SESSION if it has none. */
    KEYSPACE_DEFAULT(io.capstan.v1.Level.LEVEL_UNSPECIFIED),
    /** Linearizable. */
    STRONG(io.capstan.v1.Level.LEVEL_STRONG),
    /** At least as recent as everything the session has read or written. */
    SESSION(io.capstan.v1.Level.LEVEL_SESSION),
    /** Stale by at most a given duration. */
    BOUNDED(io.capstan.v1.Level.LEVEL_BOUNDED),
    /** The state of any available replica, which may be stale. */
    EVENTUAL(io.capstan.v1.Level.LEVEL_EVENTUAL);

    private final io.capstan.v1.Level proto;

    Kind(io.capstan.v1.Level proto) {
      this.proto = proto;
    }

    /** Returns the protocol representation. */
    public io.capstan.v1.Level proto() {
      return proto;
    }
  }

  public static final Level KEYSPACE_DEFAULT = new Level(Kind.KEYSPACE_DEFAULT, Optional.empty());
  public static final Level STRONG = new Level(Kind.STRONG, Optional.empty());
  public static final Level SESSION = new Level(Kind.SESSION, Optional.empty());
  public static final Level EVENTUAL = new Level(Kind.EVENTUAL, Optional.empty());

  public Level {
    if ((kind == Kind.BOUNDED) != maxStaleness.isPresent()) {
      throw new IllegalArgumentException(
          "a staleness bound is required for BOUNDED and not allowed for other levels; the level is"
              + " "
              + kind);
    }
  }

  /**
   * Returns a level whose reads are stale by at most {@code maxStaleness}, which is sent in whole
   * milliseconds.
   *
   * @throws IllegalArgumentException if the bound is under 1 ms or over about 24 days
   */
  public static Level bounded(Duration maxStaleness) {
    if (maxStaleness.toMillis() < 1 || maxStaleness.toMillis() > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "the staleness bound must be between 1 ms and 24 days, not " + maxStaleness);
    }
    return new Level(Kind.BOUNDED, Optional.of(maxStaleness));
  }
}
