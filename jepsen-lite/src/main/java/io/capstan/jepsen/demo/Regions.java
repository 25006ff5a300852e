package io.capstan.jepsen.demo;

import io.capstan.client.shell.local.RegionLayout;
import java.util.ArrayList;
import java.util.List;

/** The demo's topology: node n1 is alone in eu, n2 in us and n3 in ap. */
final class Regions {
  static final RegionLayout LAYOUT = RegionLayout.parse("eu,us,ap");

  private Regions() {}

  static String of(String node) {
    return LAYOUT.regionOf(node);
  }

  /** Lists the round trip of each pair of regions, as in {@code eu-us 70 ms}. */
  static String roundTrips(RegionLayout layout) {
    List<String> regions = layout.regions();
    List<String> pairs = new ArrayList<>();
    for (String from : regions) {
      for (String to : regions.subList(regions.indexOf(from) + 1, regions.size())) {
        pairs.add(from + "-" + to + " " + Text.of(layout.roundTrip(from, to)));
      }
    }
    return String.join(", ", pairs);
  }
}
