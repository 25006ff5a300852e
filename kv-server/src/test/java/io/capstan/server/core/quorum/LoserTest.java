package io.capstan.server.core.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Detection of the losing write in a conflict, in both arrival orders. */
class LoserTest {
  private static final Row DELETED = Row.tombstone(at(1));

  private static Stamp at(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private static Row row(long millis, String value) {
    return row(millis, value, 0);
  }

  private static Row row(long millis, String value, long expiryMillis) {
    return new Row(0, expiryMillis, at(millis), ByteString.copyFromUtf8(value));
  }

  private static void assertLoses(Row lost, Row other) {
    assertEquals(Optional.of(lost), Loser.of(other, lost), "the loser arrives second");
    assertEquals(Optional.of(lost), Loser.of(lost, other), "the loser arrives first");
  }

  private static void assertNoConflict(Row one, Row other) {
    assertEquals(Optional.empty(), Loser.of(one, other));
    assertEquals(Optional.empty(), Loser.of(other, one));
  }

  @Test
  void theEarlierOfTwoValuesIsLost() {
    assertLoses(row(1, "a"), row(2, "b"));
    assertLoses(row(1, "a"), Row.tombstone(at(2)));
    assertLoses(DELETED, row(2, "b"));
  }

  @Test
  void writesOfTheSameValueDoNotConflict() {
    assertNoConflict(row(1, "a"), row(1, "a"));
    assertNoConflict(row(1, "a"), row(1, "a").withSeen(at(0)));
    assertNoConflict(row(1, "a"), row(2, "a"));
    assertNoConflict(DELETED, Row.tombstone(at(2)));
  }

  @Test
  void anEqualValueConflictsOnlyIfItShortensTheExpiry() {
    assertNoConflict(row(1, "a", 50), row(2, "a"));
    assertNoConflict(row(1, "a", 50), row(2, "a", 50));
    assertLoses(row(1, "a"), row(2, "a", 50));
    assertLoses(row(1, "a", 50), row(2, "a", 49));
  }

  @Test
  void anExpiredRowDoesNotConflictWithALaterWrite() {
    assertLoses(row(1, "a", 10), row(9, "b"));
    assertNoConflict(row(1, "a", 10), row(10, "b"));
    assertNoConflict(row(1, "a", 10), Row.tombstone(at(10)));
  }

  @Test
  void anExpiryMarkConflictsWithNeitherItsRowNorALaterWrite() {
    Row expired = ExpiryMark.of(row(2, "a", 10));
    assertNoConflict(row(2, "a", 10), expired);
    assertNoConflict(expired, row(3, "b"));
    assertLoses(row(1, "b", 10), expired);
  }

  @Test
  void theSmallerValueLosesAStampTie() {
    assertLoses(row(1, "a"), row(1, "b"));
  }

  @Test
  void aReplicaThatMissedARenewalSeesNoConflictInItsExpiryMark() {
    Row renewal = ExpiryMark.of(row(2, "a", 11));
    assertNoConflict(row(1, "a", 10), renewal);
    assertLoses(row(1, "a", 12), renewal);
    assertLoses(row(1, "a"), renewal);
  }
}
