package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A partition along the borders of regions. Links within a region stay open. */
public enum RegionFault {
  PARTITION_REGION("one region is isolated (needs --regions)", 2),
  PARTITION_REGION_LEADER("the leader's region is isolated (3+ regions)", 3),
  PARTITION_REGION_PAIR("the leader's region and one other lose contact (3+ regions)", 3);

  private final String description;
  private final int leastRegions;

  RegionFault(String description, int leastRegions) {
    this.description = description;
    this.leastRegions = leastRegions;
  }

  /** Returns the region fault with this name, if there is one. */
  public static Optional<RegionFault> of(String fault) {
    return Stream.of(values()).filter(each -> each.word().equals(fault)).findFirst();
  }

  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  String description() {
    return description;
  }

  boolean followsLeader() {
    return this != PARTITION_REGION;
  }

  void requireRegions(long regions) {
    if (regions < leastRegions) {
      throw new UnsupportedFaultException(
          "%s needs at least %d regions, as in --regions eu,us,ap".formatted(word(), leastRegions));
    }
  }

  /** Returns the links from the first node's region to the next region, or to all others. */
  Set<Link> links(Topology order, UnaryOperator<String> regionOf) {
    List<List<String>> regions =
        List.copyOf(
            order.nodes().stream()
                .collect(Collectors.groupingBy(regionOf, LinkedHashMap::new, Collectors.toList()))
                .values());
    int end = this == PARTITION_REGION_PAIR ? 2 : regions.size();
    return order.between(
        regions.get(0), regions.subList(1, end).stream().flatMap(List::stream).toList());
  }
}
