package io.capstan.server.metadata;

import io.capstan.protocol.Feature;
import io.capstan.ring.Member;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Rebalance;
import io.capstan.ring.RegionalPlacement;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The members as placement sees them, and the division of Raft voters among their regions. Pure.
 *
 * <p>All groups favor the same regions. If two regions each had the majority of some group, the
 * loss of either would stop the cluster.
 */
public final class Topology {
  private Topology() {}

  /** Returns the node without its region if the metadata format cannot store one. */
  public static Node asOf(int format, Node node) {
    return Feature.REGIONS.isIn(format) ? node : node.toBuilder().clearRegion().build();
  }

  static Member member(Node node) {
    return new Member(node.getId(), node.getZone(), node.getWeight(), node.getRegion());
  }

  /** Returns the members that get a share of the replicas. */
  public static List<Member> holders(ClusterState state) {
    return holders(state, state.nodes());
  }

  static List<Member> holders(ClusterState state, Collection<Node> nodes) {
    return nodes.stream().filter(state::holdsShare).map(Topology::member).toList();
  }

  /** Returns the holders, except those in regions that get no voters of STRONG shards. */
  public static List<Member> shardHolders(ClusterState state) {
    List<Member> holders = holders(state);
    if (!RegionalPlacement.spansRegions(holders)) {
      return holders;
    }
    Map<String, Integer> voters = voters(state, holders, state.metadata().getReplication());
    return holders.stream().filter(node -> voters.containsKey(node.region())).toList();
  }

  /** Returns true if every holder has a region. Until then, placement ignores regions. */
  public static boolean isLabeled(ClusterState state) {
    return !RegionalPlacement.regions(holders(state)).contains("");
  }

  /** Returns each region's part of a group's voters. */
  public static Map<String, Integer> voters(ClusterState state, List<Member> holders, int voters) {
    Map<String, Integer> counts = RegionalPlacement.divide(holders, voters, favored(state));
    List<String> regions = List.copyOf(counts.keySet());
    // An even split between two regions would survive the loss of neither.
    if (voters > 2
        && voters % 2 == 0
        && List.copyOf(counts.values()).equals(List.of(voters / 2, voters / 2))
        && RegionalPlacement.within(regions.get(0), holders).size() > voters / 2) {
      counts.put(regions.get(0), voters / 2 + 1);
      counts.put(regions.get(1), voters / 2 - 1);
    }
    return counts;
  }

  /** Orders regions by the leader preference, and then so that voters stay where they are. */
  private static Comparator<String> favored(ClusterState state) {
    List<String> preferred = state.metadata().getLeaderRegionsList();
    List<String> oldestFirst = state.nodes().stream().map(Node::getRegion).toList();
    return Comparator.comparingInt((String region) -> rank(preferred, region))
        .thenComparingLong(region -> -votersIn(state, state.shards(), region))
        .thenComparingLong(region -> -votersIn(state, List.of(state.metadataGroup()), region))
        .thenComparingInt(region -> rank(oldestFirst, region));
  }

  private static int rank(List<String> regions, String region) {
    return regions.contains(region) ? regions.indexOf(region) : regions.size();
  }

  private static long votersIn(ClusterState state, List<Shard> groups, String region) {
    return groups.stream()
        .flatMap(group -> destination(group).nodes().stream())
        .filter(node -> state.regionOf(node).equals(region))
        .count();
  }

  /** Returns the replicas that a group has once its planned move, if any, has finished. */
  public static PreferenceList destination(Shard group) {
    return new PreferenceList(
        group.getPlannedReplicasCount() > 0
            ? group.getPlannedReplicasList()
            : group.getReplicasList());
  }

  /** Returns the target voters of groups, given their current ones. */
  static List<PreferenceList> place(
      ClusterState state, List<Member> holders, List<PreferenceList> now, int voters) {
    if (!RegionalPlacement.spansRegions(holders)) {
      return Rebalance.plan(holders, now, voters).placement();
    }
    Map<String, Integer> counts = voters(state, holders, voters);
    return RegionalPlacement.rebalance(holders, now, group -> counts).placement();
  }

  static PreferenceList placeMetadata(
      ClusterState state, List<Member> holders, PreferenceList now) {
    return place(state, holders, List.of(now), metadataVoters(state, holders)).get(0);
  }

  /**
   * Returns the size of the metadata group. It is three instead of five if small regions would
   * otherwise leave the majority to a region that has none among three.
   */
  private static int metadataVoters(ClusterState state, List<Member> holders) {
    int voters = MetadataGroup.replicas(holders.size());
    return voters > 3
            && RegionalPlacement.spansRegions(holders)
            && !majorityRegion(voters(state, holders, voters))
                .equals(majorityRegion(voters(state, holders, 3)))
        ? 3
        : voters;
  }

  /** Returns true if a group's voters, or their majority, belong in other regions. */
  static boolean hasMisplacedVoters(ClusterState state) {
    List<Member> holders = holders(state);
    if (!RegionalPlacement.spansRegions(holders)) {
      return false;
    }
    Map<String, Integer> wanted = voters(state, holders, state.metadata().getReplication());
    return state.shards().stream().anyMatch(shard -> differs(state, shard, wanted))
        || differs(
            state, state.metadataGroup(), voters(state, holders, metadataVoters(state, holders)));
  }

  private static boolean differs(ClusterState state, Shard group, Map<String, Integer> wanted) {
    Map<String, Integer> counts = new HashMap<>();
    destination(group).nodes().forEach(node -> counts.merge(state.regionOf(node), 1, Integer::sum));
    return !counts.keySet().equals(wanted.keySet())
        || !majorityRegion(counts).equals(majorityRegion(wanted));
  }

  private static Optional<String> majorityRegion(Map<String, Integer> counts) {
    int voters = counts.values().stream().mapToInt(Integer::intValue).sum();
    return counts.entrySet().stream()
        .filter(count -> 2 * count.getValue() > voters)
        .map(Map.Entry::getKey)
        .findFirst();
  }
}
