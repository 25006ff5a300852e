package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.shell.local.RegionLayout;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegionFaultTest {
  private static final RegionLayout LAYOUT = RegionLayout.parse("eu=2,us,ap");
  private static final Topology ORDER = new Topology(List.of("n2", "n4", "n1", "n3"));

  @Test
  void theWholeRegionOfTheFirstNodeIsIsolated() {
    assertEquals(
        ORDER.between(List.of("n1", "n2"), List.of("n3", "n4")),
        RegionFault.PARTITION_REGION.links(ORDER, LAYOUT::regionOf));
  }

  @Test
  void aPairOfRegionsStaysConnectedToTheThird() {
    assertEquals(
        ORDER.between(List.of("n1", "n2"), List.of("n4")),
        RegionFault.PARTITION_REGION_PAIR.links(ORDER, LAYOUT::regionOf));
  }
}
