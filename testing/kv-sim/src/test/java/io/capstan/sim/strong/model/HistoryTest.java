package io.capstan.sim.strong.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HistoryTest {
  private static final Key A = new Key("strong", "a", 1);
  private static final Key B = new Key("strong", "b", 2);

  private long nowNanos;
  private final Verdict verdict = new Verdict(() -> nowNanos++, null);
  private final History history = new History(verdict, Duration.ofSeconds(1));

  @Test
  void aSnapshotCannotHaveOnlyTheLaterOfTwoIndependentWrites() {
    Call read = history.begin("reader");
    commit(new Action.Write(A, "1", 0));
    commit(new Action.Write(B, "2", 0));
    history.observed(read, List.of(new Action.Read(A, "1"), new Action.Read(B, null)));

    assertViolates(
        "no state",
        () -> history.observed(read, List.of(new Action.Read(A, null), new Action.Read(B, "2"))));
  }

  @Test
  void aReadCannotPrecedeItsCall() {
    commit(new Action.Write(A, "1", 0));
    assertViolates("no state", () -> read(null));
  }

  @Test
  void aBoundMustHoldAtTheCommitPoint() {
    commit(new Action.Add(A, 2, 0, 3));
    assertViolates("did not hold", () -> commit(new Action.Add(A, 2, 0, 3)));
  }

  @Test
  void aBoundThatHeldThroughoutCannotFail() {
    assertViolates(
        "no state",
        () ->
            history.observed(
                history.begin("buyer"),
                List.of(new Action.OutOfBounds(new Action.Add(A, 2, 0, 3)))));
  }

  @Test
  void aCallCannotApplyTwice() {
    Call call = commit(new Action.Add(A, 1));
    assertViolates("twice", () -> history.commit(call, call.actions()));
  }

  @Test
  void aRefusedCallCannotApplyLater() {
    Call call = history.begin("writer");
    history.refused(call);
    assertViolates("after it was refused", () -> history.commit(call, call.actions()));
  }

  @Test
  void anExpiredValueCannotReturn() {
    commit(new Action.Write(A, "1", 100));
    read("1");
    read(null);
    assertViolates("was live", () -> read("1"));
  }

  @Test
  void aValueCannotExpireEarlierThanTheSkewExplains() {
    commit(new Action.Write(A, "1", 2_000));
    assertViolates("before its expiry", () -> read(null));
  }

  @Test
  void aSessionCannotMissAnEarlierWriteOfTheSameSlice() {
    SessionCheck session = new SessionCheck(history, verdict);
    Key neighbor = new Key("strong", "c", A.slice());
    commit(new Action.Write(neighbor, "1", 0));
    commit(new Action.Write(B, "2", 0));
    commit(new Action.Write(A, "3", 0));
    session.get(history.begin("reader"), new Action.Read(A, "3"));
    session.get(history.begin("reader"), new Action.Read(B, null));

    assertViolates(
        "backward", () -> session.get(history.begin("reader"), new Action.Read(neighbor, null)));
  }

  private Call commit(Action action) {
    Call call = history.begin("writer");
    call.actions().add(action);
    history.commit(call, call.actions());
    return call;
  }

  private void read(@Nullable String value) {
    history.observed(history.begin("reader"), List.of(new Action.Read(A, value)));
  }

  private void assertViolates(String text, Runnable step) {
    assertEquals(Optional.empty(), verdict.violation());
    step.run();
    assertTrue(verdict.violation().orElse("").contains(text), verdict.violation()::toString);
  }
}
