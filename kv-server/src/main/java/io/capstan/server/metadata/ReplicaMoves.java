package io.capstan.server.metadata;

import io.capstan.v1.Node;
import io.capstan.v1.ReplicaMove;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The description of a plan as moves between nodes, for the operator. Pure. */
final class ReplicaMoves {
  private ReplicaMoves() {}

  static List<ReplicaMove> of(MovePlan plan) {
    ClusterState state = plan.state();
    List<ReplicaMove> moves = new ArrayList<>();
    for (int i = 0; i < plan.shards().size(); i++) {
      Shard shard = state.shards().get(i);
      between(shard.getReplicasList(), plan.shards().get(i).nodes())
          .forEach(move -> moves.add(move.setShard(shard.getId()).build()));
    }
    between(state.metadataGroup().getReplicasList(), plan.metadata().nodes())
        .forEach(move -> moves.add(move.setMetadata(true).build()));
    slicesByMove(plan)
        .forEach((move, slices) -> moves.add(move.toBuilder().setSlices(slices).build()));
    return moves;
  }

  /** Counts the slices for each source and destination. With counts, both are in one region. */
  private static Map<ReplicaMove, Integer> slicesByMove(MovePlan plan) {
    Map<ReplicaMove, Integer> counts = new LinkedHashMap<>();
    Collection<List<String>> regions =
        plan.members().stream()
            .collect(
                Collectors.groupingBy(
                    node -> plan.hasRegions() ? node.getRegion() : "",
                    TreeMap::new,
                    Collectors.mapping(Node::getId, Collectors.toList())))
            .values();
    for (List<String> region : regions) {
      for (int slice = 0; slice < plan.slices().size(); slice++) {
        between(
                plan.state().replicasOfSlice(slice).stream().filter(region::contains).toList(),
                plan.slices().get(slice).nodes().stream().filter(region::contains).toList())
            .forEach(move -> counts.merge(move.build(), 1, Integer::sum));
      }
    }
    return counts;
  }

  private static List<ReplicaMove.Builder> between(List<String> present, List<String> planned) {
    List<String> removed = present.stream().filter(node -> !planned.contains(node)).toList();
    List<String> added = planned.stream().filter(node -> !present.contains(node)).toList();
    return IntStream.range(0, Math.max(removed.size(), added.size()))
        .mapToObj(i ->
            ReplicaMove.newBuilder()
                .setFrom(i < removed.size() ? removed.get(i) : "")
                .setTo(i < added.size() ? added.get(i) : ""))
        .toList();
  }
}
