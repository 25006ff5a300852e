package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

class RateSearchTest {
  private static final Usage THREE_SECONDS =
      new Usage(3, 0, 0, 0, 0, 0, new WakeUps(Map.of()), new IoCounters(0, 0, 0, 0));

  @Test
  void theResultIsJustBelowTheRateAtWhichTwoPercentAreLate() throws Exception {
    Measurement result =
        search(
            4000,
            (tally, due) -> {
              add(tally, due * 0.98, 1);
              add(tally, due * 0.02, 51);
            });

    assertEquals(3940, result.throughput(), 60);
    assertEquals("50", String.valueOf(result.fields().get("p99_limit_ms")));
    assertFalse(result.fields().containsKey("rate"));
  }

  @Test
  void operationsThatNeverStartedAreLate() throws Exception {
    assertEquals(3940, search(4000, (tally, due) -> add(tally, due * 0.9, 1)).throughput(), 60);
  }

  @Test
  void theResultIsZeroIfEveryRateHasAFailure() throws Exception {
    Measurement result =
        search(
            0,
            (tally, due) -> {
              add(tally, due, 1);
              tally.failures().add(new IOException("overloaded"));
            });

    assertEquals(0, result.throughput());
  }

  private static Measurement search(int capacity, BiConsumer<Tally, Integer> overload)
      throws Exception {
    return RateSearch.run(
        Workload.parse("95:100:uniform:64@max"),
        probe -> {
          Tally tally = new Tally();
          if (probe.rate() > capacity) {
            overload.accept(tally, 3 * probe.rate());
          } else {
            add(tally, probe.rate() == 0 ? 30_000 : 3 * probe.rate(), 49);
          }
          return new Measurement("x", probe, 9, tally, THREE_SECONDS, true);
        });
  }

  private static void add(Tally tally, double count, long millis) {
    tally.gets().recordValueWithCount(millis * 1_000_000, Math.round(count));
  }
}
