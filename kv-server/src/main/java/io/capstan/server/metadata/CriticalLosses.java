package io.capstan.server.metadata;

import io.capstan.ring.PreferenceList;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.v1.FaultTolerance;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** The nodes, zones and regions without which a planned placement lacks a quorum. Pure. */
final class CriticalLosses {
  private final Map<String, String> zones = new HashMap<>();
  private final Map<String, String> regions = new HashMap<>();

  private CriticalLosses(MovePlan plan) {
    boolean labeled =
        plan.members().stream()
            .filter(plan.state()::holdsShare)
            .noneMatch(node -> node.getRegion().isEmpty());
    for (Node node : plan.members()) {
      regions.put(node.getId(), labeled ? node.getRegion() : "");
      zones.put(node.getId(), (labeled ? node.getRegion() + "/" : "") + node.getZone());
    }
  }

  static List<FaultTolerance> of(MovePlan plan) {
    CriticalLosses losses = new CriticalLosses(plan);
    List<FaultTolerance> services = new ArrayList<>();
    services.add(losses.find("strong", plan.shards(), QuorumRule::majority));
    services.add(losses.find("metadata", List.of(plan.metadata()), QuorumRule::majority));
    services.add(losses.find("one", plan.slices(), nodes -> QuorumRule.of(nodes, 1)));
    services.add(losses.find("majority", plan.slices(), QuorumRule::majority));
    if (plan.hasRegions()) {
      FaultTolerance each =
          losses.find(
              "each-majority",
              plan.slices(),
              nodes -> QuorumRule.eachMajority(nodes, losses::region));
      // Clients in every region need their own majority, unless they are lost with the region.
      FaultTolerance.Builder local = each.toBuilder().setService("local-majority");
      services.add(
          (each.getCriticalRegionsCount() > 1 ? local.clearCriticalRegions() : local).build());
      services.add(each);
    }
    services.add(losses.find("all", plan.slices(), QuorumRule::all));
    return services;
  }

  private String region(String node) {
    return regions.getOrDefault(node, "");
  }

  private FaultTolerance find(
      String service, List<PreferenceList> placement, Function<List<String>, QuorumRule> quorum) {
    List<QuorumRule> rules = placement.stream().map(PreferenceList::nodes).map(quorum).toList();
    return FaultTolerance.newBuilder()
        .setService(service)
        .addAllCriticalNodes(critical(rules, node -> node))
        .addAllCriticalZones(critical(rules, node -> zones.getOrDefault(node, "")))
        .addAllCriticalRegions(critical(rules, this::region))
        .build();
  }

  private static Set<String> critical(List<QuorumRule> rules, Function<String, String> domainOf) {
    Set<String> critical = new TreeSet<>();
    for (QuorumRule rule : rules) {
      rule.replicas().stream()
          .map(domainOf)
          .filter(
              lost -> !lost.isEmpty() && !rule.isMetBy(node -> !domainOf.apply(node).equals(lost)))
          .forEach(critical::add);
    }
    return critical;
  }
}
