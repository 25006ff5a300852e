package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

class BacklogTest {
  private static final int TTL = 10;

  /** Writes 100 rows per second. The function maps the time since the first expiry to removals. */
  private static List<Double> peaks(LongUnaryOperator removed) {
    Backlog backlog = new Backlog(TTL, 120);
    for (long time = 1; time <= TTL + 120; time++) {
      backlog.add((double) time, 100 * time, removed.applyAsLong(Math.max(0, time - TTL)));
    }
    return List.of(backlog.earlyPeak(), backlog.latePeak());
  }

  @Test
  void promptRemovalLeavesNoBacklog() {
    assertEquals(List.of(0.0, 0.0), peaks(time -> 100 * time));
  }

  @Test
  void burstsThatCatchUpHaveEqualPeaks() {
    assertEquals(List.of(38.0, 38.0), peaks(time -> 100 * (time - time % 40)));
  }

  @Test
  void removalAtHalfTheRateDoublesThePeak() {
    assertEquals(List.of(29.0, 59.0), peaks(time -> 50 * time));
  }
}
