package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import java.util.Optional;

/** Detection of the write lost when {@link LastWriteWins} merges two rows (conflicts.md Q11). */
public final class Loser {
  private Loser() {}

  /**
   * Returns the losing row, or empty if no information is lost. That is the case if both rows are
   * the same write or both are tombstones, the loser had expired before the winner was written, or
   * the winner has the same value and lives at least as long. An {@link ExpiryMark} does not count
   * as a write.
   */
  public static Optional<Row> of(Row present, Row arriving) {
    if (present.isCrdt() || arriving.isCrdt()) {
      return Optional.empty();
    }
    boolean arrivingWins = LastWriteWins.merge(present, arriving).row().equals(arriving);
    Row lost = arrivingWins ? present : arriving;
    Row winner = arrivingWins ? arriving : present;
    return isLost(lost, winner) ? Optional.of(lost) : Optional.empty();
  }

  private static boolean isLost(Row lost, Row winner) {
    if (lost.isDeleted()) {
      return !winner.isDeleted() && !ExpiryMark.is(lost);
    }
    return lost.isLiveAt(LastWriteWins.stamp(winner).time().millis())
        && !subsumes(winner, lost)
        && !isExpiredBy(winner, lost);
  }

  /**
   * Returns true if the winner is an expiry mark that shows that the lost value has expired too. A
   * mark has no value to compare, so a renewal of the same value would otherwise count as a loss.
   */
  private static boolean isExpiredBy(Row winner, Row lost) {
    return ExpiryMark.isOf(lost, winner)
        || (ExpiryMark.is(winner) && ExpiryMark.dueMillis(lost) < winner.expiryMillis());
  }

  private static boolean subsumes(Row winner, Row lost) {
    boolean lastsAsLong =
        winner.expiryMillis() == 0
            || (lost.expiryMillis() != 0 && lost.expiryMillis() <= winner.expiryMillis());
    return lastsAsLong && !winner.isDeleted() && winner.payload().equals(lost.payload());
  }
}
