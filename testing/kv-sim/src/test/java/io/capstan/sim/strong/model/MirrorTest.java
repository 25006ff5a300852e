package io.capstan.sim.strong.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.FeedEvent.Cause;
import io.capstan.v1.FeedPage;
import io.capstan.v1.FeedSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MirrorTest {
  private static final Key ROW = new Key("a", "r", 0);
  private static final Key PAYER = new Key("a", "m", 0);
  private static final Key PAYEE = new Key("b", "m", 0);

  private long nowNanos;
  private long position = 1;
  private final Verdict verdict = new Verdict(() -> nowNanos++, null);
  private final History history = new History(verdict, Duration.ZERO);
  private final FeedCheck check = new FeedCheck(history, verdict, Map.of(), 0, 100);
  private final Mirror mirror = mirrorOf(ROW, PAYER);

  @Test
  void anOverwrittenChangeCannotBeSkipped() {
    var unused = put(ROW, "1", 1);
    assertViolates("skipped", () -> deliver(mirror, put(ROW, "2", 1)));
  }

  @Test
  void aChangeCannotArriveTwice() {
    Change.Builder put = put(ROW, "1", 1);
    deliver(mirror, put);
    assertViolates("twice", () -> deliver(mirror, put));
  }

  @Test
  void anUncommittedChangeCannotArrive() {
    assertViolates(
        "uncommitted",
        () -> deliver(mirror, put(ROW, "1", 1).setVersion(ByteString.copyFromUtf8("other"))));
  }

  @Test
  void anAbsentRowCannotBeRemoved() {
    assertViolates("the mirror lacks", () -> deliver(mirror, put(ROW, "1", 1).clearAfter()));
  }

  @Test
  void aCurrentPageCannotPrecedeACommittedWrite() {
    var unused = put(ROW, "1", 1);
    assertViolates("was current", () -> mirror.promised(page().setCurrent(true).build(), nowNanos));
  }

  @Test
  void noChangeCanPrecedeACompleteTime() {
    mirror.promised(page().setCompleteMillis(2).build(), 0);
    assertViolates("complete_millis", () -> deliver(mirror, put(ROW, "1", 1)));
  }

  @Test
  void anIdleBookmarkCannotBeTrimmed() {
    deliver(mirror, put(ROW, "1", 1));
    assertViolates(
        "must retain",
        () -> mirror.compacted(FeedSettings.newBuilder().setRetentionMillis(1).build(), true));
  }

  @Test
  void aReplayCannotLackAnEvent() {
    deliver(mirror, put(ROW, "1", 1));
    check
        .mirror(mirror.start(), List.of(ROW))
        .accept(ChangesResult.getDefaultInstance(), 0, bookmark());
    assertViolates("and others 1", () -> check.finish(Map.of()));
  }

  @Test
  void aMirrorCannotDifferFromAScan() {
    deliver(mirror, put(ROW, "1", 1));
    assertViolates(
        "differs from a scan", () -> mirror.equalsScan(List.of(new Action.Read(ROW, "2"))));
  }

  @Test
  void noTimeCanHaveHalfOfAPayment() {
    Mirror other = mirrorOf(PAYEE);
    deliver(mirror, put(PAYER, "-5", 1));
    deliver(other, put(PAYEE, "5", 2));
    Stream.of(mirror, other).forEach(each -> each.promised(page().setCompleteMillis(3).build(), 0));
    assertViolates("total by -5", () -> check.finish(Map.of()));
  }

  private Mirror mirrorOf(Key... keys) {
    return check.mirror(
        new Mirror.Start(keys[0].keyspace(), KeyRanges.ALL, bookmark(), 0, 0), List.of(keys));
  }

  /** Commits a put, and returns its change. */
  private Change.Builder put(Key key, String value, long millis) {
    Call call = history.begin("writer");
    call.identify(
        Command.newBuilder().setWrite(Write.getDefaultInstance()).build(),
        WriteOutcome.newBuilder().setVersion(ByteString.copyFromUtf8(call.id())).build());
    history.commit(call, List.of(new Action.Write(key, value, 0)));
    Change.Builder change =
        Change.newBuilder().setKey(ByteString.copyFrom(key.bytes())).setVersion(call.version());
    change.getAfterBuilder().setValue(ByteString.copyFromUtf8(value));
    change.getEventBuilder().setCause(Cause.CAUSE_PUT).setTimeMillis(millis);
    return change;
  }

  private void deliver(Mirror to, Change.Builder change) {
    change.getEventBuilder().setPosition(position++);
    to.accept(ChangesResult.newBuilder().addChanges(change).setFeed(page()).build(), 1, bookmark());
  }

  private FeedPage.Builder page() {
    return FeedPage.newBuilder().setNext(bookmark()).setClockMillis(10);
  }

  private FeedBookmark bookmark() {
    return FeedBookmark.newBuilder()
        .addCursors(FeedCursor.newBuilder().setSlices(1).setPosition(position))
        .build();
  }

  private void assertViolates(String text, Runnable step) {
    assertEquals(Optional.empty(), verdict.violation());
    step.run();
    assertTrue(verdict.violation().orElse("").contains(text), verdict.violation()::toString);
  }
}
