package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.AdvanceSlices;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The metadata of a cluster with regions, whose moves a test drives. Nodes are n1, n2 and so on.
 */
public final class RegionalCluster {
  public ClusterState state = new ClusterState(ClusterMetadata.getDefaultInstance());
  final Set<String> down = new HashSet<>();

  /** Forms a cluster with a node for each word, which is its region or "-". Keeps 12 slices. */
  public RegionalCluster(String regions) {
    var bootstrap = Clusters.bootstrap().toBuilder();
    bootstrap
        .getBootstrapBuilder()
        .setFormat(Feature.LATEST_FORMAT)
        .clearNodes()
        .addAllNodes(nodes(regions));
    apply(bootstrap.build());
    List<Slice> slices = state.metadata().getSlicesList().subList(0, 12);
    edit(metadata -> metadata.clearSlices().addAllSlices(slices));
    finish();
  }

  private List<Node> nodes(String regions) {
    List<Node> nodes = new ArrayList<>();
    for (String region : regions.split(" ", -1)) {
      int number = state.nodes().size() + nodes.size() + 1;
      nodes.add(
          Clusters.node(number).toBuilder()
              .setWeight(1)
              .setZone("z" + number % 3)
              .setRegion(region.replace("-", ""))
              .build());
    }
    return nodes;
  }

  public RegionalCluster withSpares(String regions) {
    nodes(regions).forEach(node -> apply(Clusters.add(node)));
    return this;
  }

  void edit(Consumer<ClusterMetadata.Builder> change) {
    ClusterMetadata.Builder metadata = state.metadata().toBuilder();
    change.accept(metadata);
    state = new ClusterState(metadata.build());
  }

  void apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state.metadata(), command);
    if (result.hasError()) {
      throw CapstanException.from(result.getError());
    }
    state = new ClusterState(result.getMetadata());
  }

  void start(MovePlan plan) {
    plan.requireMajorities(node -> !down.contains(node));
    apply(plan.command());
  }

  void count(Map<String, Integer> counts) {
    start(MovePlan.ofRegions(state, RegionCounts.toRegions(counts), node -> !down.contains(node)));
  }

  void assign(Duty duty, String... nodes) {
    start(
        MovePlan.of(
            state,
            Stream.of(nodes)
                .map(id -> Change.newBuilder().setId(id).setDuty(duty).build())
                .toList()));
  }

  void label(String node, String region) {
    start(MovePlan.of(state, List.of(Change.newBuilder().setId(node).setRegion(region).build())));
  }

  void advance(IntStream slices) {
    var advance = AdvanceSlices.newBuilder();
    slices.forEach(i ->
        advance
            .addSlicesBuilder()
            .setSlice(i)
            .setChangedEpoch(state.metadata().getSlices(i).getChangedEpoch()));
    apply(MetadataCommand.newBuilder().setAdvanceSlices(advance).build());
  }

  /** Completes all moves. */
  public void finish() {
    for (int step = 0; state.slicesAreMoving(); step++) {
      assertTrue(step < 100, "the moves do not end");
      advance(IntStream.range(0, state.metadata().getSlicesCount()));
    }
    edit(metadata ->
        GroupTransition.groups(metadata)
            .forEach(group -> {
              List<String> voters = Topology.destination(group.build()).nodes();
              group.clearPlannedReplicas().clearReplicas().addAllReplicas(voters);
            }));
  }

  /** Returns the counts, such as "eu=3 us=3?", where the question mark means filling. */
  public String regions() {
    return state.metadata().getRegionsList().stream()
        .map(each -> each.getName() + "=" + each.getReplicas() + (each.getFilling() ? "?" : ""))
        .collect(Collectors.joining(" "));
  }

  public String slices() {
    return spread(state.metadata().getSlicesList().stream().map(Slice::getReplicasList));
  }

  public String shards() {
    return spread(state.shards().stream().map(Shard::getReplicasList));
  }

  String metadata() {
    return spread(Stream.of(state.metadataGroup().getReplicasList()));
  }

  /** Returns the distinct ways in which the replica sets are divided among regions. */
  public String spread(Stream<List<String>> sets) {
    return sets.map(
            nodes -> {
              Map<String, Integer> counts = new TreeMap<>();
              nodes.forEach(node -> counts.merge(state.regionOf(node), 1, Integer::sum));
              return counts.entrySet().stream()
                  .map(Object::toString)
                  .collect(Collectors.joining(" "));
            })
        .distinct()
        .sorted()
        .collect(Collectors.joining(" or "));
  }
}
