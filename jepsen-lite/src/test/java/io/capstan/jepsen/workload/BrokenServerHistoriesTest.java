package io.capstan.jepsen.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.jepsen.checker.HistoryText;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.history.History;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a whole workload, and not only one of its checkers, rejects the smallest history of an
 * injected bug. {@link JudgementTest} covers the bugs that a simulated store of rows can have.
 */
class BrokenServerHistoriesTest {

  @ParameterizedTest(name = "{0} in {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no-read-validation | list-append | STRICT_SERIALIZABLE | [1] | [] | \
            0 i txn k [[r,a0,[]],[append,b0,1]]; 1 i txn k [[r,b0,[]],[append,a0,2]]; \
            0 ok txn k [[r,a0,[]],[append,b0,1]]; 1 ok txn k [[r,b0,%s],[append,a0,2]]
          intents-visible | list-append | READ_COMMITTED | [] | [1] | \
            0 i txn k [[append,a0,1]]; 1 i read-eventual k [[r,a0,[]]]; \
            1 ok read-eventual k [[r,a0,%s]]; 0 fail txn k nil
          commit-before-prepares | list-append | STRICT_SERIALIZABLE | [2] | [] | \
            0 i txn k [[append,a0,1],[append,b0,2]]; 0 ok txn k [[append,a0,1],[append,b0,2]]; \
            1 i txn k [[r,a0,[]],[r,b0,[]]]; 1 ok txn k [[r,a0,[1]],[r,b0,%s]]
          no-range-locks | orders | NO_PHANTOMS | [x] | [] | \
            0 i place-order customer-1 x; 1 i place-order customer-1 y; \
            0 ok place-order customer-1 []; 1 ok place-order customer-1 %s
          torn-snapshots | bank-scan | CONSTANT_TOTAL | 60 | 55 | \
            0 i read-accounts-by-page bank-1 nil; 0 ok read-accounts-by-page bank-1 {a0,60,b0,%s}
          local-write-as-global | session-set | READ_YOUR_WRITES | [1] | nil | \
            0 i add x 1; 0 ok add x 1; 0 i read x nil; 0 ok read x %s
          local-write-as-global | session-counter | READ_YOUR_WRITES | 2 | nil | \
            0 i increment x 2; 0 ok increment x 2; 0 i read x nil; 0 ok read x %s
          wall-clock-lww | session | READ_YOUR_WRITES | 2 | 1 | \
            0 i write x 1; 0 ok write x 1; 0 i write x 2; 0 ok write x 2; \
            0 i read x nil; 0 ok read x %s
          """)
  void theBugIsInvalidAndTheCorrectReplyIsNot(
      String bug,
      String workload,
      Guarantee violated,
      String correct,
      String broken,
      String events) {
    assertEquals(Verdict.Kind.INVALID, judge(workload, violated, events.formatted(broken)), bug);
    assertNotEquals(
        Verdict.Kind.INVALID, judge(workload, violated, events.formatted(correct)), bug);
  }

  private static Verdict.Kind judge(String workload, Guarantee guarantee, String events) {
    boolean merges = workload.startsWith("session-");
    Lane lane =
        new Lane(
            "lane",
            "",
            "",
            Set.of(),
            Optional.empty(),
            !merges,
            merges,
            false,
            Set.of(),
            merges,
            false);
    History history = HistoryText.of(events);
    return Workloads.named(workload)
        .judge(new LaneHistory(lane, history, history.events().size()), Bounds.defaults(() -> 0))
        .verdict(guarantee)
        .orElseThrow()
        .kind();
  }
}
