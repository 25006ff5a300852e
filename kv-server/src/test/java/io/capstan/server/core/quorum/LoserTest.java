package io.capstan.server.core.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which of two writes is lost, whichever of them arrives first. */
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

  private static void loses(Row lost, Row other) {
    assertEquals(Optional.of(lost), Loser.of(other, lost), "it arrives late");
    assertEquals(Optional.of(lost), Loser.of(lost, other), "it was there");
  }

  private static void nothingIsLost(Row one, Row other) {
    assertEquals(Optional.empty(), Loser.of(one, other));
    assertEquals(Optional.empty(), Loser.of(other, one));
  }

  @Test
  void theEarlierOfTwoValuesIsLost() {
    loses(row(1, "a"), row(2, "b"));
    loses(row(1, "a"), Row.tombstone(at(2)));
    loses(DELETED, row(2, "b"));
  }

  @Test
  void withAWriteThatSaysTheSameNothingIsLost() {
    nothingIsLost(row(1, "a"), row(1, "a"));
    nothingIsLost(row(1, "a"), row(1, "a").withSeen(at(0)));
    nothingIsLost(row(1, "a"), row(2, "a"));
    nothingIsLost(DELETED, Row.tombstone(at(2)));
  }

  @Test
  void aValueIsLostToTheSameOneThatExpiresEarlier() {
    nothingIsLost(row(1, "a", 50), row(2, "a"));
    nothingIsLost(row(1, "a", 50), row(2, "a", 50));
    loses(row(1, "a"), row(2, "a", 50));
    loses(row(1, "a", 50), row(2, "a", 49));
  }

  @Test
  void whatHadExpiredBeforeTheOtherWriteWasNotLostToIt() {
    loses(row(1, "a", 10), row(9, "b"));
    nothingIsLost(row(1, "a", 10), row(10, "b"));
    nothingIsLost(row(1, "a", 10), Row.tombstone(at(10)));
  }

  @Test
  void nothingIsLostWhenARegisterIsFoundExpiredNorWhenItIsWrittenAgain() {
    Row expired = ExpiryMark.of(row(2, "a", 10));
    nothingIsLost(row(2, "a", 10), expired);
    nothingIsLost(expired, row(3, "b"));
    loses(row(1, "b", 10), expired);
  }

  @Test
  void ofTwoValuesUnderOneStampTheSmallerIsLost() {
    loses(row(1, "a"), row(1, "b"));
  }

  @Test
  void aReplicaThatMissedARenewalSeesNoConflictInItsExpiryMark() {
    Row renewal = ExpiryMark.of(row(2, "a", 11));
    nothingIsLost(row(1, "a", 10), renewal);
    loses(row(1, "a", 12), renewal);
    loses(row(1, "a"), renewal);
  }
}
