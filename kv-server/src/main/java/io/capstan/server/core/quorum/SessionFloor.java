package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import io.capstan.version.Stamp;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The oldest version of a key that a SESSION read in an EVENTUAL keyspace may return (quorums.md
 * Q7).
 *
 * @param exact the stamp that the session has seen for this key
 * @param evicted an upper bound on the stamp that the session may have seen for this key, used if
 *     there is no exact stamp
 */
public record SessionFloor(Optional<Stamp> exact, Optional<Stamp> evicted) {
  /** The floor of a session that has seen nothing. */
  public static final SessionFloor NONE = new SessionFloor(Optional.empty(), Optional.empty());

  /**
   * Returns the floor without stamps older than the tombstone GC horizon. All replicas have the
   * rows written before that time, or have since removed them (tombstones.md Q4).
   */
  public SessionFloor since(long millis) {
    return new SessionFloor(
        exact.filter(stamp -> stamp.time().millis() >= millis),
        evicted.filter(stamp -> stamp.time().millis() >= millis));
  }

  /**
   * Returns true if a read result satisfies this floor.
   *
   * @param merged the merged row, or null if no responding replica has the key
   * @param allAnswered whether all N replicas responded
   */
  public boolean isMetBy(@Nullable Row merged, boolean allAnswered) {
    if (exact.isPresent()) {
      return reaches(merged, exact.get());
    }
    return evicted.isEmpty() || allAnswered || reaches(merged, evicted.get());
  }

  /** Returns true if all replicas must respond, unless one has a row as new as {@code evicted}. */
  public boolean isMetByAllOnly() {
    return exact.isEmpty() && evicted.isPresent();
  }

  private static boolean reaches(@Nullable Row merged, Stamp floor) {
    return merged != null && LastWriteWins.stamp(merged).compareTo(floor) >= 0;
  }
}
