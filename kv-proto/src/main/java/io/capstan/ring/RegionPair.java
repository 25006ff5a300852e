package io.capstan.ring;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.RegionLink;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One direction between two regions, combined from the reports of their nodes.
 *
 * @param reachable whether any node of {@code from} reaches any node of {@code to}
 * @param bytes the bytes sent since the reporting nodes started
 */
public record RegionPair(
    String from,
    String to,
    boolean reachable,
    long roundTripMicros,
    long strongLagMillis,
    long eventualLagMillis,
    long bytes) {
  /** Returns the pairs whose source region has reported, sorted by name. */
  public static List<RegionPair> of(Collection<GetNodeStatusResponse> nodes) {
    Map<String, Map<String, List<RegionLink>>> reports = new TreeMap<>();
    for (GetNodeStatusResponse node : nodes) {
      var targets = reports.computeIfAbsent(node.getRegion(), unused -> new TreeMap<>());
      for (RegionLink link : node.getRegionLinksList()) {
        targets.computeIfAbsent(link.getRegion(), unused -> new ArrayList<>()).add(link);
      }
    }
    List<RegionPair> pairs = new ArrayList<>();
    for (var source : reports.entrySet()) {
      String from = source.getKey();
      source
          .getValue()
          .forEach((to, links) ->
              pairs.add(
                  combine(
                      from,
                      to,
                      links,
                      reports.getOrDefault(to, Map.of()).getOrDefault(from, List.of()))));
    }
    return pairs;
  }

  private static RegionPair combine(
      String from, String to, List<RegionLink> links, List<RegionLink> reverse) {
    return new RegionPair(
        from,
        to,
        links.stream().anyMatch(RegionLink::getReachable),
        links.stream()
            .mapToLong(RegionLink::getRoundTripMicros)
            .filter(known -> known > 0)
            .min()
            .orElse(0),
        links.stream().mapToLong(RegionLink::getStrongLagMillis).reduce(0, Math::max),
        links.stream().mapToLong(RegionLink::getEventualLagMillis).reduce(0, Math::max),
        links.stream().mapToLong(RegionLink::getSentBytes).sum()
            + reverse.stream().mapToLong(RegionLink::getReceivedBytes).sum());
  }
}
