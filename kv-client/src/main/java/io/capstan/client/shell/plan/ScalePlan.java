package io.capstan.client.shell.plan;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.Member;
import io.capstan.ring.Placement;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Rebalance;
import io.capstan.ring.RegionalPlacement;
import io.capstan.ring.Resharding;
import io.capstan.ring.Ring;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardPlacement;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Duty;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import io.capstan.v1.SliceRange;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A simulated cluster of equally weighted nodes, after it has been resized and rebalanced.
 *
 * @param metadata the members and the placement, without keyspaces and users
 * @param strongCopied the replicas of slices that were copied to reach this size, in STRONG shards
 * @param eventualCopied the same for EVENTUAL keyspaces
 */
record ScalePlan(
    ClusterMetadata metadata, Sites sites, int migrations, long strongCopied, long eventualCopied) {
  private static final int WEIGHT = 100;

  /** A stand-in for a random ID, with the length of a disk incarnation. */
  private static final String ID = "0".repeat(16);

  /** The number of nodes that hold a resource, and the largest amount on one of them. */
  record Spread(int nodes, int most) {
    private static Spread of(Stream<String> holders) {
      Map<String, Integer> counts = new HashMap<>();
      holders.forEach(node -> counts.merge(node, 1, Integer::sum));
      return new Spread(counts.size(), counts.values().stream().reduce(0, Math::max));
    }
  }

  /** Returns a newly formed cluster with one shard. */
  static ScalePlan formed(int nodes, Sites sites, int replication) {
    List<Member> members = sites.members(nodes, WEIGHT);
    var metadata =
        ClusterMetadata.newBuilder()
            .setClusterId(ID)
            .setReplication(replication)
            .setInitialShards(1)
            .setNextShard(1);
    Ring ring = Ring.of(members, 0);
    metadata.addShards(shard(0, SliceRanges.ALL, Placement.compute(ring, 1, replication).get(0)));
    assign(metadata, members, sites.place(members, Token.SLICES, replication));
    return new ScalePlan(metadata.build(), sites, 0, 0, 0);
  }

  /** Adds or removes nodes, and rebalances the slices and shards. */
  ScalePlan resizedTo(int nodes) {
    List<Member> members = sites.members(nodes, WEIGHT);
    Rebalance.Plan slices =
        sites.rebalance(
            members,
            metadata.getSlicesList().stream()
                .map(slice -> new PreferenceList(slice.getReplicasList()))
                .toList(),
            metadata.getReplication());
    var voters =
        RegionalPlacement.divide(members, metadata.getReplication(), Comparator.naturalOrder());
    int holders = (int) members.stream().filter(node -> voters.containsKey(node.region())).count();
    Resharding resharding =
        Resharding.to(
            Resharding.defaultShards(holders), ShardLayout.of(metadata), metadata.getNextShard());
    List<Shard> shards = place(members, resharding);
    ClusterMetadata.Builder after = metadata.toBuilder().clearShards().addAllShards(shards);
    after.setNextShard(
        Math.max(metadata.getNextShard(), shards.get(shards.size() - 1).getId() + 1));
    assign(after, members, slices.placement());
    return new ScalePlan(
        after.build(),
        sites,
        resharding.migrations().size(),
        shards.stream().mapToLong(this::copiedTo).sum(),
        slices.moves().stream().filter(move -> !move.to().isEmpty()).count());
  }

  private List<Shard> place(List<Member> members, Resharding resharding) {
    Map<Integer, SliceRange> ranges = new TreeMap<>();
    metadata.getShardsList().forEach(shard -> ranges.put(shard.getId(), SliceRanges.of(shard)));
    for (Migration migration : resharding.migrations()) {
      ranges.merge(migration.getSource(), migration.getSlices(), SliceRanges::remove);
      ranges.merge(migration.getTarget(), migration.getSlices(), SliceRanges::add);
    }
    List<Integer> ids = resharding.owners().stream().sorted().toList();
    List<PreferenceList> now =
        ids.stream().map(id -> new PreferenceList(current(id).getReplicasList())).toList();
    List<PreferenceList> placed =
        ShardPlacement.place(members, now, List.of(), metadata.getReplication());
    return IntStream.range(0, ids.size())
        .mapToObj(i ->
            shard(ids.get(i), ranges.getOrDefault(ids.get(i), SliceRanges.NONE), placed.get(i)))
        .toList();
  }

  /**
   * Counts a shard's replicas of slices, except those that keep both their shard and their node.
   */
  private long copiedTo(Shard after) {
    Shard before = current(after.getId());
    long keptReplicas =
        after.getReplicasList().stream().filter(before.getReplicasList()::contains).count();
    long keptSlices =
        SliceRanges.intersection(SliceRanges.of(before), SliceRanges.of(after)).getCount();
    return (long) after.getSlices() * after.getReplicasCount() - keptSlices * keptReplicas;
  }

  private Shard current(int id) {
    return metadata.getShardsList().stream()
        .filter(shard -> shard.getId() == id)
        .findFirst()
        .orElse(Shard.getDefaultInstance());
  }

  private static Shard shard(int id, SliceRange slices, PreferenceList replicas) {
    return SliceRanges.assign(
        Shard.newBuilder().setId(id).setLineage(id + 1L).addAllReplicas(replicas.nodes()).build(),
        slices);
  }

  private static void assign(
      ClusterMetadata.Builder metadata, List<Member> members, List<PreferenceList> slices) {
    metadata.clearNodes().clearSlices().setEpoch(metadata.getEpoch() + 1);
    members.forEach(member -> metadata.addNodes(node(member)));
    slices.forEach(list ->
        metadata.addSlices(
            Slice.newBuilder().addAllReplicas(list.nodes()).setChangedEpoch(metadata.getEpoch())));
  }

  private static Node node(Member member) {
    String host = member.id() + ".kv.example";
    return Node.newBuilder()
        .setId(member.id())
        .setIncarnation(ID)
        .setAddress(host + ":7400")
        .setRaftAddress(host + ":7500")
        .setAdminAddress(host + ":7600")
        .setRegion(member.region())
        .setZone(member.zone())
        .setWeight(member.weight())
        .setDuty(Duty.DUTY_HOLDS)
        .build();
  }

  Spread leaders() {
    return Spread.of(metadata.getShardsList().stream().map(shard -> shard.getReplicas(0)));
  }

  Spread strongReplicas() {
    return Spread.of(
        metadata.getShardsList().stream().flatMap(shard -> shard.getReplicasList().stream()));
  }

  Spread eventualReplicas() {
    return Spread.of(
        metadata.getSlicesList().stream().flatMap(slice -> slice.getReplicasList().stream()));
  }

  double strongPercent() {
    return 100.0 * strongCopied / (Token.SLICES * metadata.getShards(0).getReplicasCount());
  }

  double eventualPercent() {
    return 100.0 * eventualCopied / (Token.SLICES * metadata.getSlices(0).getReplicasCount());
  }
}
