package io.capstan.jepsen.checker.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LivenessTest {
  private static final Set<String> ALL = Set.of("n1", "n2");
  private static final List<Phase> MINUTE = List.of(phase(0, 60, ALL));

  private final List<Operation> history = new ArrayList<>();
  private final List<Stall> stalls = new ArrayList<>();

  private static long nanos(double seconds) {
    return (long) (seconds * 1e9);
  }

  private static Phase phase(int from, int until, Set<String> nodes) {
    return new Phase("from " + from, nanos(from), nanos(until), nodes, Liveness.BOUND);
  }

  private void add(String node, String operation, double from, double until, String error) {
    Event invoke = new Event(Event.Type.INVOKE, 0, nanos(from), node, "lane", operation, "k", null);
    Event end = invoke.end(error.isEmpty() ? Event.Type.OK : Event.Type.FAIL, nanos(until), null);
    history.add(new Operation(invoke, end.answeredBy("", error), 0, 1));
  }

  /** Adds one request per second for a minute, which fails in the given interval. */
  private void failing(String node, String operation, int from, int until) {
    for (int second = 0; second < 60; second++) {
      add(
          node,
          operation,
          second,
          second + 1,
          second >= from && second < until ? "UNAVAILABLE" : "");
    }
  }

  private void assertVerdict(Verdict.Kind kind, String reason, List<Phase> phases) {
    Verdict verdict = Liveness.check(history, phases, stalls).verdict();
    assertEquals(kind, verdict.kind(), verdict::reason);
    assertTrue(verdict.reason().contains(reason), verdict::reason);
  }

  @Test
  void anOutageOfExactlyTheBoundIsValid() {
    failing("n1", "write", 0, 9);
    assertVerdict(Verdict.Kind.VALID, "10.0 s", MINUTE);
  }

  @Test
  void readsAndOtherNodesDoNotHideFailingWrites() {
    failing("n1", "write", 0, 10);
    failing("n1", "read", 0, 0);
    failing("n2", "write", 0, 0);
    assertVerdict(Verdict.Kind.INVALID, "writes beside n1 were not served for 11.0 s", MINUTE);
  }

  @Test
  void aLostLockIsAFailureUnlessItsHolderWasStalled() {
    failing("n1", "write", 0, 0);
    for (int second = 20; second < 40; second += 4) {
      add("n1", "stall", second + 0.1, second + 0.2, "");
      add("n1", "write-guarded", second + 0.3, second + 0.6, "LOCK_LOST: expired");
    }
    assertVerdict(Verdict.Kind.VALID, "1.0 s", MINUTE);

    history.removeIf(request -> request.invoke().operation().equals("stall"));
    assertVerdict(Verdict.Kind.INVALID, "write-guarded requests beside n1", MINUTE);
  }

  @Test
  void aStallExcusesNeitherALongWaitNorAnotherError() {
    failing("n1", "write", 0, 0);
    add("n1", "stall", 20.1, 20.2, "");
    add("n1", "write-guarded", 20.3, 32.3, "LOCK_LOST: expired");
    assertVerdict(Verdict.Kind.INVALID, "not served for 12.0 s", MINUTE);

    history.removeIf(request -> request.invoke().operation().equals("write-guarded"));
    for (int second = 24; second < 44; second += 4) {
      add("n1", "stall", second + 0.1, second + 0.2, "");
      add("n1", "write-guarded", second + 0.3, second + 0.6, "UNAVAILABLE");
    }
    assertVerdict(Verdict.Kind.INVALID, "write-guarded requests beside n1", MINUTE);
  }

  @Test
  void aFailedConditionDoesNotExcuseALongWait() {
    failing("n1", "write", 0, 0);
    add("n1", "write", 20, 32, "CONDITION_FAILED");
    assertVerdict(Verdict.Kind.INVALID, "not served for 12.0 s", MINUTE);
  }

  @Test
  void aSlowFailedConditionDoesNotStartAnOutage() {
    add("n1", "write", 5, 16, "CONDITION_FAILED");
    add("n1", "write", 16, 21, "");
    add("n1", "write", 30, 31, "");
    assertVerdict(Verdict.Kind.VALID, "6.0 s", List.of(phase(0, 10, Set.of()), phase(10, 60, ALL)));
  }

  @Test
  void anOutageThatNeverEndsIsInvalid() {
    failing("n1", "write", 45, 60);
    assertVerdict(Verdict.Kind.INVALID, "not served for 15.0 s", MINUTE);
  }

  @Test
  void oneLateSuccessIsInvalid() {
    failing("n1", "write", 0, 0);
    add("n1", "write", 20, 32, "");
    assertVerdict(Verdict.Kind.INVALID, "not served for 12.0 s", MINUTE);
  }

  @Test
  void occasionalSuccessesDoNotHideFailures() {
    failing("n1", "write", 0, 0);
    failing("n1", "write", 0, 60);
    assertVerdict(Verdict.Kind.INVALID, "50 of 100 writes beside n1 failed", MINUTE);
  }

  @Test
  void timeWithoutAMajorityDoesNotCount() {
    failing("n1", "write", 15, 44);
    assertVerdict(
        Verdict.Kind.VALID,
        "5.0 s",
        List.of(phase(0, 15, ALL), phase(15, 40, Set.of("n2")), phase(40, 60, ALL)));
  }

  @Test
  void anOutageContinuesAcrossPhases() {
    failing("n1", "write", 4, 16);
    assertVerdict(
        Verdict.Kind.INVALID,
        "13.0 s from 4",
        List.of(phase(0, 4, ALL), phase(4, 12, ALL), phase(12, 60, ALL)));
  }

  @Test
  void aLongerBoundAppliesOnlyToItsPhase() {
    List<Phase> phases =
        List.of(new Phase("slow", 0, nanos(30), ALL, Duration.ofSeconds(20)), phase(30, 60, ALL));
    failing("n1", "write", 0, 15);
    assertVerdict(Verdict.Kind.VALID, "16.0 s", phases);
    add("n1", "write", 35, 50, "");
    assertVerdict(Verdict.Kind.INVALID, "the bound is 10 s", phases);
  }

  @Test
  void timeWithoutRequestsIsNoOutage() {
    add("n1", "write", 0, 1, "UNAVAILABLE");
    add("n1", "write", 30, 31, "");
    assertVerdict(Verdict.Kind.VALID, "2.0 s", MINUTE);
  }

  @Test
  void conflictsAreNeitherFailuresNorProgress() {
    for (int second = 0; second < 60; second++) {
      add("n1", "write", second, second + 1, second < 20 ? "" : "TRANSACTION_CONFLICT: aborted");
    }
    assertVerdict(Verdict.Kind.INVALID, "no client won", MINUTE);
    failing("n2", "write", 0, 0);
    assertVerdict(Verdict.Kind.VALID, "1.0 s", MINUTE);
  }

  @Test
  void failedConditionsAloneGiveAnUnknownVerdict() {
    for (int second = 0; second < 60; second++) {
      add("n1", "cas", second, second + 1, "CONDITION_FAILED");
    }
    assertVerdict(Verdict.Kind.UNKNOWN, "to judge requests", MINUTE);
  }

  @Test
  void someClientMustGetALock() {
    failing("n1", "read-holder", 0, 0);
    failing("n1", "renew", 0, 0);
    failing("n1", "lock", 0, 60);
    assertVerdict(Verdict.Kind.INVALID, "no client won", MINUTE);
    failing("n2", "lock", 0, 0);
    add("n1", "lock", 20, 35, "");
    assertVerdict(Verdict.Kind.VALID, "1.0 s", MINUTE);
  }

  @Test
  void renewalsDoNotHideFailingWrites() {
    failing("n1", "renew", 0, 0);
    failing("n1", "publish", 0, 15);
    assertVerdict(Verdict.Kind.INVALID, "publish requests beside n1 were not served", MINUTE);
  }

  @Test
  void aRareOperationNeedsNoEvidenceOfItsOwn() {
    failing("n1", "renew", 0, 0);
    add("n1", "revoke", 3, 4, "");
    assertVerdict(Verdict.Kind.VALID, "1.0 s", MINUTE);
  }

  @Test
  void twoDistantFailuresAreNotALongOutage() {
    add("n1", "write", 4, 6, "UNAVAILABLE");
    add("n1", "write", 17, 19, "UNAVAILABLE");
    add("n1", "write", 25, 25.5, "");
    assertVerdict(Verdict.Kind.VALID, "", MINUTE);
    add("n1", "write", 11, 12, "UNAVAILABLE");
    assertVerdict(Verdict.Kind.INVALID, "not served for 15.5 s", MINUTE);
  }

  @Test
  void aBriefBurstOfFailuresIsJudgedByItsLength() {
    for (int client = 0; client < 3; client++) {
      failing("n1", "write", 10, 12);
    }
    assertVerdict(Verdict.Kind.VALID, "3.0 s", List.of(phase(0, 13, ALL), phase(13, 60, ALL)));
  }

  @Test
  void aPartialOutageDuringTheShortestStallFaultIsInvalid() {
    failing("n1", "write", 0, 0);
    failing("n1", "write", 0, 17);
    assertVerdict(Verdict.Kind.INVALID, "7 of 14", List.of(phase(0, 17, ALL), phase(17, 60, ALL)));
  }

  @Test
  void shortWindowsGiveAnUnknownVerdict() {
    failing("n1", "write", 0, 0);
    assertVerdict(
        Verdict.Kind.UNKNOWN,
        "long enough to judge writes",
        List.of(phase(0, 9, ALL), phase(9, 51, Set.of()), phase(51, 60, ALL)));
  }

  @Test
  void aLongWindowWithABriefLoadIsUnknown() {
    failing("n1", "read", 0, 0);
    add("n1", "write", 3, 4, "");
    assertVerdict(Verdict.Kind.UNKNOWN, "to judge writes", MINUTE);
  }

  private void stall(double from, double until) {
    stalls.add(new Stall(Stall.Source.HOST, nanos(from), nanos(until)));
  }

  @ParameterizedTest
  @CsvSource({
    "22, 24, UNKNOWN", // With the recovery, exactly the bound remains.
    "22, 23.9, INVALID",
    "10, 22, UNKNOWN",
    "5, 17, INVALID",
    "31, 50, INVALID"
  })
  void aStallExplainsOnlyItsPartOfAnOutage(double from, double until, Verdict.Kind expected) {
    failing("n1", "write", 0, 0);
    add("n1", "write", 20, 35, "");
    stall(from, until);
    assertVerdict(expected, "not served for 15.0 s", MINUTE);
  }

  @Test
  void overlappingStallsCountOnceAndSeparateOnesAddUp() {
    failing("n1", "write", 0, 0);
    add("n1", "write", 20, 37, "");
    stall(21, 23);
    stall(21, 22.5);
    assertVerdict(Verdict.Kind.INVALID, "17.0 s", MINUTE);
    stall(30, 31);
    assertVerdict(
        Verdict.Kind.UNKNOWN, "a host stall of 2.0 s and 2 more can explain that writes", MINUTE);
  }

  @Test
  void aStallWithoutAMissChangesNothing() {
    failing("n1", "write", 0, 0);
    stall(10, 50);
    assertVerdict(Verdict.Kind.VALID, "1.0 s", MINUTE);
  }

  @Test
  void anExplainedOutageDoesNotHideAShorterOne() {
    failing("n1", "write", 0, 0);
    add("n1", "write", 5, 25, "");
    add("n1", "write", 40, 51, "");
    stall(5, 25);
    assertVerdict(Verdict.Kind.INVALID, "not served for 11.0 s", MINUTE);
  }

  @Test
  void aStallExplainsOnlyTheFailuresThatItOverlaps() {
    failing("n1", "write", 0, 0);
    failing("n1", "write", 20, 40);
    stall(20, 22);
    assertVerdict(Verdict.Kind.INVALID, "20 of 100 writes", MINUTE);
    stall(22, 30);
    assertVerdict(Verdict.Kind.UNKNOWN, "can explain that 20 of 100 writes", MINUTE);
  }

  @Test
  void aStallExplainsOnlyItsPartOfAWaitForAWinner() {
    failing("n1", "read-holder", 0, 0);
    failing("n1", "lock", 20, 40);
    stall(22, 24);
    assertVerdict(Verdict.Kind.INVALID, "no client won", MINUTE);
    stall(24, 30);
    assertVerdict(Verdict.Kind.UNKNOWN, "can explain that lock requests", MINUTE);
  }

  @Test
  void aStallDoesNotHideAnUnknownWithAnotherCause() {
    failing("n1", "write", 0, 0);
    add("n1", "write", 20, 35, "");
    stall(20, 35);
    LivenessVerdict stalled = Liveness.check(history, MINUTE, stalls).finding();
    assertTrue(stalled.stalled());
    add("n1", "read", 3, 4, "");
    LivenessVerdict unjudged = Liveness.check(history, MINUTE, stalls).finding();
    assertFalse(unjudged.stalled());
    assertEquals(unjudged, LivenessVerdict.worst(List.of(stalled, unjudged)));
  }
}
