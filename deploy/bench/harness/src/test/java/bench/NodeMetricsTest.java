package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {
  private final NodeMetrics metrics =
      new NodeMetrics(
          List.of("# HELP rows Rows.\nrows_max 9\nrows 1.2E7\nfiles 1\n", "rows 40.0\n"));

  @Test
  void eachNodeHasItsOwnValue() {
    assertEquals(40, metrics.of("rows").getMin());
    assertEquals(12_000_000, metrics.of("rows").getMax());
  }

  @Test
  void aMissingMetricIsNotZero() {
    assertThrows(IllegalStateException.class, () -> metrics.of("files"));
  }
}
