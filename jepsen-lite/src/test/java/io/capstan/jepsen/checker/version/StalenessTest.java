package io.capstan.jepsen.checker.version;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.HistoryText;
import io.capstan.jepsen.history.History;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class StalenessTest {

  @Test
  void stalenessIsMeasuredFromTheOldestMissedWrite() {
    assertStale(0, 1, "3");
    assertStale(15, 2, "2");
    assertStale(25, 3, "1");
    assertStale(35, 4, "nil");
  }

  private static void assertStale(int millis, int versions, String read) {
    // Writes 1, 2 and 3 complete at 10, 20 and 30 ms. The read starts at 45 ms.
    Staleness staleness =
        Staleness.of(
            HistoryText.of(
                ("0 i put x 1 n1 0; 0 ok put x 1 n1 10; 0 i put x 2 n1 12; 0 ok put x 2 n1 20;"
                        + "0 i put x 3 n1 25; 0 ok put x 3 n1 30; 1 i get x nil n2 45; 1 ok get x %s n2 46")
                    .formatted(read)));
    assertEquals(Duration.ofMillis(millis), staleness.quantile(1), read);
    assertEquals(versions, staleness.kAtomicity(), read);
    assertEquals(millis == 0, staleness.reads().get(0).fresh());
    assertEquals(Duration.ofMillis(15), staleness.reads().get(0).sinceAck());
  }

  @Test
  void aConcurrentWriteDoesNotMakeAReadStale() {
    Staleness staleness =
        Staleness.of(
            HistoryText.of(
                "0 i put x 1; 0 ok put x 1; 0 i put x 2; 1 i get x nil; 0 ok put x 2; 1 ok get x 1"));
    assertTrue(staleness.reads().get(0).fresh());
  }

  @Test
  void ofAcknowledgedIgnoresObservedIndeterminateWrites() {
    History history =
        HistoryText.of(
            "0 i put x 1; 0 ok put x 1; 0 i put x 2; 1 i get x nil; 1 ok get x 2;"
                + "1 i get x nil; 1 ok get x 1; 0 info put x 2; 1 i get x nil; 1 ok get x nil");
    assertEquals(
        List.of(true, false, false),
        Staleness.of(history).reads().stream().map(Staleness.Read::fresh).toList());
    assertEquals(
        List.of(true, true, false),
        Staleness.ofAcknowledged(history).reads().stream().map(Staleness.Read::fresh).toList());
  }

  @Test
  void quantilesAndFreshnessAreOverAllReads() {
    StringBuilder events = new StringBuilder("0 i put x 1 n1 0; 0 ok put x 1 n1 10");
    for (int i = 0; i < 10; i++) {
      int millis = 20 + 10 * i;
      String value = i < 4 ? "nil" : "1";
      events.append("; 1 i get x nil n2 %d; 1 ok get x %s n2 %d".formatted(millis, value, millis));
    }
    Staleness staleness = Staleness.of(HistoryText.of(events.toString()));
    assertEquals(10, staleness.reads().size());
    assertEquals(Duration.ZERO, staleness.quantile(0.5));
    assertEquals(Duration.ofMillis(30), staleness.quantile(0.9));
    assertEquals(0, fresh(staleness, 0, 30));
    assertEquals(0.5, fresh(staleness, 30, 70));
    assertEquals(1, fresh(staleness, 50, 1000));
    assertTrue(Double.isNaN(fresh(staleness, 1000, 2000)));
  }

  /** Returns the fraction of fresh reads among those that began in a window after a write. */
  private static double fresh(Staleness staleness, int fromMillis, int untilMillis) {
    return staleness.reads().stream()
        .filter(read -> read.sinceAck().compareTo(Duration.ofMillis(fromMillis)) >= 0)
        .filter(read -> read.sinceAck().compareTo(Duration.ofMillis(untilMillis)) < 0)
        .mapToInt(read -> read.fresh() ? 1 : 0)
        .average()
        .orElse(Double.NaN);
  }
}
