package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.Member;
import io.capstan.ring.Placement;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.RegionalPlacement;
import io.capstan.ring.Ring;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The placement of a new cluster's shards and slices. Pure. */
final class InitialPlacement {
  private InitialPlacement() {}

  /** Completes a state that has its founders, its format and its replication factor. */
  static void apply(ClusterMetadata.Builder state, int shards) {
    List<Member> members =
        state.getNodesList().stream()
            .map(node -> Topology.member(Topology.asOf(state.getFormat(), node)))
            .toList();
    Ring ring = Ring.of(members, SessionToken.fingerprint(state.getClusterId()));
    if (RegionalPlacement.regions(members).contains("")) {
      addShards(state, Placement.compute(ring, shards, state.getReplication()));
      addSlices(state, Placement.compute(ring, Token.SLICES, state.getReplication()));
      return;
    }
    placeVoters(state, members, ring, shards);
    Map<String, Integer> counts = new TreeMap<>();
    members.forEach(member -> counts.merge(member.region(), 1, Integer::sum));
    counts.replaceAll((region, nodes) -> Math.min(nodes, state.getReplication()));
    state.addAllRegions(RegionCounts.toRegions(counts));
    addSlices(state, RegionalPlacement.compute(ring, Token.SLICES, slice -> counts));
  }

  /**
   * Places the shards, and plans the metadata group's move. That group always starts on the first
   * founders, because they could disagree on the region of one that restarted during formation.
   */
  private static void placeVoters(
      ClusterMetadata.Builder state, List<Member> members, Ring ring, int shards) {
    List<String> first =
        members.stream().map(Member::id).limit(MetadataGroup.replicas(members.size())).toList();
    state
        .getMetadataGroupBuilder()
        .setLineage(MetadataTransition.metadataLineage(state.getClusterId()))
        .addAllReplicas(first);
    ClusterState founded = new ClusterState(state.build());
    Map<String, Integer> voters = Topology.voters(founded, members, state.getReplication());
    addShards(state, RegionalPlacement.compute(ring, shards, shard -> voters));
    List<String> spread =
        Topology.placeMetadata(founded, members, new PreferenceList(first)).nodes();
    if (!GroupTransition.isSame(first, spread)) {
      state.getMetadataGroupBuilder().addAllPlannedReplicas(spread);
    }
  }

  private static void addShards(ClusterMetadata.Builder state, List<PreferenceList> placement) {
    int shards = placement.size();
    for (int shard = 0; shard < shards; shard++) {
      state.addShards(
          Shard.newBuilder()
              .setId(shard)
              .setFirstSlice(Shards.firstSlice(shard, shards))
              .setSlices(Shards.sliceCount(shard, shards))
              .setLineage(MetadataTransition.shardLineage(state.getClusterId(), shard))
              .addAllReplicas(placement.get(shard).nodes()));
    }
  }

  private static void addSlices(ClusterMetadata.Builder state, List<PreferenceList> placement) {
    placement.forEach(list -> state.addSlices(Slice.newBuilder().addAllReplicas(list.nodes())));
  }
}
