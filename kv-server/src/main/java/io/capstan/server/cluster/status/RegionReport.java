package io.capstan.server.cluster.status;

import io.capstan.server.metadata.MembershipView;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.RegionLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The part of a node's status and metrics that describes the other regions. Thread-safe.
 *
 * @param responding tests whether a member has responded recently
 * @param strongLagMillis returns the lag of a member's followers behind this node's leaders
 * @param eventualLag supplies the lag of each region's EVENTUAL replicas
 */
public record RegionReport(
    String self,
    MembershipView view,
    Predicate<String> responding,
    ToLongFunction<String> strongLagMillis,
    Supplier<Map<String, Duration>> eventualLag,
    RegionTraffic traffic) {
  public void watch(Metrics metrics) {
    watch(metrics, Metric.REGION_REACHABLE, link -> link.getReachable() ? 1 : 0);
    watch(metrics, Metric.REGION_ROUND_TRIP, link -> link.getRoundTripMicros() / 1e6);
    watch(metrics, Metric.REGION_STRONG_LAG, link -> link.getStrongLagMillis() / 1e3);
    watch(metrics, Metric.REGION_EVENTUAL_LAG, link -> link.getEventualLagMillis() / 1e3);
  }

  private void watch(Metrics metrics, Metric gauge, ToDoubleFunction<RegionLink> value) {
    metrics.watchByRegion(
        gauge,
        this::region,
        () ->
            links().stream()
                .collect(Collectors.toMap(RegionLink::getRegion, value::applyAsDouble)));
  }

  void addTo(GetNodeStatusResponse.Builder status) {
    status.setRegion(region()).addAllRegionLinks(links());
  }

  private String region() {
    return view.get().regionOf(self);
  }

  private List<RegionLink> links() {
    String own = region();
    Map<String, List<String>> others = new TreeMap<>();
    for (Node node : view.members()) {
      if (!own.isEmpty() && !node.getRegion().isEmpty() && !node.getRegion().equals(own)) {
        others.computeIfAbsent(node.getRegion(), unused -> new ArrayList<>()).add(node.getId());
      }
    }
    return others.entrySet().stream()
        .map(each -> link(own, each.getKey(), each.getValue()))
        .toList();
  }

  private RegionLink link(String own, String other, List<String> nodes) {
    long nanos =
        nodes.stream()
            .filter(responding)
            .mapToLong(view.roundTrips()::nanos)
            .filter(known -> known > 0)
            .min()
            .orElse(0);
    return RegionLink.newBuilder()
        .setRegion(other)
        .setReachable(nodes.stream().anyMatch(responding))
        .setRoundTripMicros(TimeUnit.NANOSECONDS.toMicros(nanos))
        .setStrongLagMillis(nodes.stream().mapToLong(strongLagMillis).reduce(0, Math::max))
        .setEventualLagMillis(eventualLag.get().getOrDefault(other, Duration.ZERO).toMillis())
        .setSentBytes(traffic.bytes(own, other))
        .setReceivedBytes(traffic.bytes(other, own))
        .build();
  }
}
