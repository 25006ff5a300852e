package io.capstan.jepsen.workload;

import static io.capstan.jepsen.checker.Verdict.Kind.INVALID;
import static io.capstan.jepsen.checker.Verdict.Kind.UNKNOWN;
import static io.capstan.jepsen.checker.Verdict.Kind.VALID;
import static io.capstan.jepsen.history.Event.Type.FAIL;
import static io.capstan.jepsen.history.Event.Type.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Retries;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LibraryWorkloadTest {
  private static final Lane PYTHON = SimulatedLane.LANE.renamed("python", "");
  private static final String RETRIED = Retries.receiptSuffix(LibraryRequests.DROPPED);
  private static final String LOCK = "lock-0";

  private final List<Event> events = new ArrayList<>();

  @Test
  void libraryLanesRunOnlyTheirOwnWorkloads() {
    assertEquals(
        List.of("guarded", "libraries"),
        Workloads.NAMES.stream().filter(name -> Workloads.named(name).suits(PYTHON)).toList());
    assertFalse(Workloads.named("libraries").suits(SimulatedLane.LANE));
    assertEquals("guarded", Workloads.named("libraries").on(PYTHON.renamed("java", "")).name());
  }

  @Test
  void guardedWritesAreValidOnlyAfterEnoughRefusedTakeovers() {
    for (int round = 0; round < Coverage.CASES_MIN; round++) {
      assertEquals(UNKNOWN, verdict(Guarantee.MUTUAL_EXCLUSION));
      takeOver(round);
      end(invoke(0, "write-guarded", LOCK, "late" + round), FAIL, null, "", "LOCK_LOST: gone");
    }
    assertEquals(VALID, verdict(Guarantee.MUTUAL_EXCLUSION));
  }

  @ParameterizedTest
  @CsvSource({"OK, 0, INVALID", "INFO, late, INVALID", "FAIL, late, INVALID", "INFO, 0, UNKNOWN"})
  void aLateWriteMustBeNeitherAcknowledgedNorRead(
      Event.Type outcome, String read, Verdict.Kind expected) {
    takeOver(0);
    end(invoke(0, "write-guarded", LOCK, "late"), outcome, null, "", "");
    ok(1, "read-guarded", LOCK, null, read, "");
    assertEquals(expected, verdict(Guarantee.MUTUAL_EXCLUSION));
  }

  @Test
  void aWriteThatOverlapsTheTakeoverMayCommit() {
    ok(0, "lock", LOCK, null, "1", "");
    Event write = invoke(0, "write-guarded", LOCK, "7");
    ok(1, "lock", LOCK, null, "2", "");
    end(write, OK, null, "", "");
    assertEquals(UNKNOWN, verdict(Guarantee.MUTUAL_EXCLUSION));
  }

  @Test
  void aRefusedWriteMustNotBeRead() {
    ok(0, "lock", LOCK, null, "1", "");
    end(invoke(0, "write-guarded", LOCK, "7"), FAIL, null, "", "");
    ok(0, "read-guarded", LOCK, null, "7", "");
    assertEquals(INVALID, verdict(Guarantee.MUTUAL_EXCLUSION));
  }

  @Test
  void tokensMustRise() {
    ok(0, "lock", LOCK, null, "2", "");
    ok(1, "lock", LOCK, null, "1", "");
    assertEquals(INVALID, verdict(Guarantee.MUTUAL_EXCLUSION));
  }

  @ParameterizedTest
  @CsvSource({"true, 3, VALID", "false, 3, UNKNOWN", "true, 4, INVALID", "true, 2, INVALID"})
  void eachTransferAppliesOnceAndSomeWereRetried(
      boolean retried, int applied, Verdict.Kind expected) {
    for (int i = 0; i < 3; i++) {
      ok(0, "transfer", "bank-k", "[a0 b0 1]", null, retried ? RETRIED : "");
    }
    String balances = "{a0 %d, b0 %d}".formatted(20 - applied, 20 + applied);
    ok(1, "read-accounts", "bank-k", "[a0 b0]", balances, "");
    assertEquals(expected, verdict(Guarantee.NO_LOST_WRITES, LibraryWorkload.Kind.BANKS));
  }

  @ParameterizedTest
  @CsvSource({"true, 3, VALID", "false, 3, UNKNOWN", "true, 4, INVALID"})
  void eachIncrementAppliesOnceAndSomeWereRetried(
      boolean retried, String total, Verdict.Kind expected) {
    for (int i = 1; i <= 3; i++) {
      ok(0, "increment", "counter-k", "1", Integer.toString(i), retried ? RETRIED : "");
    }
    ok(1, "read", "counter-k", null, total, "");
    assertEquals(expected, verdict(Guarantee.NO_DUPLICATES));
  }

  @ParameterizedTest
  @CsvSource({
    "across shards, n2, 7, VALID",
    "across shards, n2, , INVALID",
    "across shards, n1, 7, UNKNOWN",
    "'', n2, 7, UNKNOWN"
  })
  void aSessionReadsItsConcurrentWritesElsewhere(
      String receipt, String reader, @Nullable String read, Verdict.Kind expected) {
    for (int i = 0; i < Coverage.CASES_MIN; i++) {
      end(invoke(0, "write-each", "session-" + i, "7"), OK, null, "n1", receipt);
      end(invoke(0, "read-session", "session-" + i, "a0"), OK, "7", reader, "");
      end(invoke(0, "read-resumed", "session-" + i, "a1"), OK, read, reader, "");
    }
    assertEquals(expected, verdict(Guarantee.READ_YOUR_WRITES));
  }

  /** Lets process 0 acquire the lock, and then process 1, which writes the round's number. */
  private void takeOver(int round) {
    ok(0, "lock", LOCK, null, Integer.toString(2 * round + 1), "");
    ok(1, "lock", LOCK, null, Integer.toString(2 * round + 2), "");
    ok(1, "write-guarded", LOCK, Integer.toString(round), null, "");
  }

  private Verdict.Kind verdict(Guarantee guarantee) {
    return verdict(guarantee, LibraryWorkload.Kind.values());
  }

  /** Judges the events, of which the last operation is a final read. */
  private Verdict.Kind verdict(Guarantee guarantee, LibraryWorkload.Kind... kinds) {
    int quietFrom = Math.max(0, events.size() - 2);
    return new LibraryWorkload("", "", List.of(kinds))
        .judge(new LaneHistory(PYTHON, History.recorded(events), quietFrom), SimulatedLane.BOUNDS)
        .verdict(guarantee)
        .orElseThrow()
        .kind();
  }

  private void ok(
      int process,
      String operation,
      String key,
      @Nullable String value,
      @Nullable String result,
      String receipt) {
    end(invoke(process, operation, key, value), OK, result, "", receipt);
  }

  private Event invoke(int process, String operation, String key, @Nullable String value) {
    Event invoke = new Event(Event.Type.INVOKE, process, 0, "n1", "python", operation, key, value);
    events.add(invoke);
    return invoke;
  }

  private void end(
      Event invoke, Event.Type type, @Nullable String result, String node, String receipt) {
    events.add(invoke.end(type, 0, result).answeredBy(node, receipt));
  }
}
