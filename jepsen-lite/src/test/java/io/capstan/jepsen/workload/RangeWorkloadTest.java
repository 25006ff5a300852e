package io.capstan.jepsen.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.HistoryText;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.jepsen.history.History;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RangeWorkloadTest {
  private static final Bounds BOUNDS = Bounds.defaults(() -> 0);

  /** The scan overlaps both writes, so each list on its own is linearizable. */
  @ParameterizedTest
  @CsvSource({"[], [], ''", "[1], [], ''", "[1], [2], ''", "[], [2], G-single-realtime"})
  void aSnapshotThatSeesAWriteMustSeeThoseAcknowledgedBeforeIt(
      String first, String second, String anomaly) {
    for (String scan : ScanMethod.operations(RangeRequests.READ_LISTS)) {
      History history =
          HistoryText.of(
              """
              0 i %1$s k [[r,a0,[]],[r,a1,[]]];
              1 i txn-cas k [[append,a0,1]]; 1 ok txn-cas k [[r,a0,[]],[append,a0,1]];
              2 i txn-cas k [[append,a1,2]]; 2 ok txn-cas k [[r,a1,[]],[append,a1,2]];
              0 ok %1$s k [[r,a0,%2$s],[r,a1,%3$s]]
              """
                  .formatted(scan, first, second));
      assertEquals(
          anomaly,
          RangeJudge.judgeLists(history, BOUNDS).anomalies().stream()
              .map(Anomaly::type)
              .collect(Collectors.joining()));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "ok, 0, INVALID",
    "ok, 5, VALID",
    "ok, 10, INVALID",
    "fail, 0, VALID",
    "fail, 5, INVALID",
    "info, 0, VALID",
    "info, 5, VALID",
    "info, 10, INVALID"
  })
  void aTransferAppliesOnce(String outcome, int moved, Verdict.Kind expected) {
    History history =
        HistoryText.of(
            """
            0 i transfer-by-increments k [a0,a1,5]; 0 %s transfer-by-increments k nil;
            1 i read-balances k nil; 1 ok read-balances k {a0,%d,a1,%d}
            """
                .formatted(outcome, 20 - moved, 20 + moved));
    assertEquals(
        expected,
        RangeJudge.judgeBanks(history).verdict(Guarantee.NO_LOST_WRITES).orElseThrow().kind());
  }

  @Test
  void aWrongTotalNamesTheKindOfScan() {
    History history =
        HistoryText.of("0 i read-accounts-by-page k nil; 0 ok read-accounts-by-page k {a0,115}");
    Anomaly found = RangeJudge.judgeBanks(history).anomalies().get(0);
    assertEquals("wrong-total: T1 read a total of 115 instead of 120", found.headline());
    assertEquals(List.of("read-accounts-by-page {a0,115}"), found.transactions().get(0).steps());
  }

  @Test
  void aRunThatNeverReachedTheLimitIsUnknown() {
    History history = HistoryText.of("0 i place-order k 1; 0 ok place-order k []");
    Verdict verdict = RangeJudge.judgeOrders(history).verdict(Guarantee.NO_PHANTOMS).orElseThrow();
    assertEquals(Verdict.Kind.UNKNOWN, verdict.kind());
    assertTrue(verdict.reason().contains("0 orders refused at the limit"), verdict.reason());
  }

  @ParameterizedTest
  @CsvSource({"ok, VALID", "fail, UNKNOWN", "info, UNKNOWN"})
  void onlyAcknowledgedOperationsCountAsCoverage(String last, Verdict.Kind expected) {
    History history =
        HistoryText.of(
            "0 i scan k nil; 0 ok scan k nil;".repeat(Coverage.CASES_MIN - 1)
                + "0 i scan k nil; 0 "
                + last
                + " scan k nil");
    Coverage coverage = new Coverage(history.operations()).requireAcknowledged(List.of("scan"));
    assertEquals(expected, coverage.qualify(new Verdict(Verdict.Kind.VALID, "")).kind());
    assertEquals(
        Verdict.Kind.INVALID, coverage.qualify(new Verdict(Verdict.Kind.INVALID, "")).kind());
  }
}
