package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import java.util.Optional;

/** Detection of the write lost when {@link LastWriteWins} merges two rows (protocols.md Q11). */
public final class Loser {
  private Loser() {}

  /**
   * Returns the losing row, or empty if no information is lost. That is the case if both rows are
   * the same write or both are tombstones, the loser had expired before the winner was written, or
   * the winner has the same value and lives at least as long. An {@link ExpiryMark} does not count
   * as a write.
   */
  public static Optional<Row> of(Row present, Row arriving) {
    boolean arrivingHolds = LastWriteWins.merge(present, arriving).row().equals(arriving);
    Row lost = arrivingHolds ? present : arriving;
    Row holds = arrivingHolds ? arriving : present;
    return isLost(lost, holds) ? Optional.of(lost) : Optional.empty();
  }

  private static boolean isLost(Row lost, Row holds) {
    if (lost.isDeleted()) {
      return !holds.isDeleted() && !ExpiryMark.is(lost);
    }
    return lost.isLiveAt(LastWriteWins.stamp(holds).time().millis())
        && !saysTheSame(holds, lost)
        && !ExpiryMark.isOf(lost, holds);
  }

  private static boolean saysTheSame(Row holds, Row lost) {
    boolean lastsAsLong =
        holds.expiryMillis() == 0
            || (lost.expiryMillis() != 0 && lost.expiryMillis() <= holds.expiryMillis());
    return lastsAsLong && !holds.isDeleted() && holds.payload().equals(lost.payload());
  }
}
