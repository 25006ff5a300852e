package io.capstan.stopping;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.runtime.Timers;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.ShardStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The reports of a healthy cluster, for a test to edit. Every node holds the metadata, one shard
 * and one slice, and n1 leads both groups.
 */
final class SurveyedCluster {
  final GetClusterResponse.Builder view = GetClusterResponse.newBuilder().setEpoch(7);
  final Map<String, GetNodeStatusResponse.Builder> nodes = new HashMap<>();

  /** Runs while the survey waits for followers to catch up. */
  Runnable duringThePause = () -> {};

  /** Creates nodes n1, n2 and so on in these regions. An empty name means no region. */
  SurveyedCluster(String... regions) {
    List<String> ids = new ArrayList<>();
    for (String region : regions) {
      String id = "n" + (ids.size() + 1);
      ids.add(id);
      view.addNodesBuilder().setId(id).setIncarnation("disk").setRegion(region);
      var replica = ShardStatus.newBuilder().setLeader("n1").setTerm(2);
      replica.setCommittedIndex(100).setAppliedIndex(100);
      var status = GetNodeStatusResponse.newBuilder().setNodeId(id).setIncarnation("disk");
      nodes.put(id, status.setReady(true).setEpoch(7).setMetadata(replica).addShards(replica));
    }
    Stream.of(regions)
        .filter(region -> !region.isEmpty())
        .distinct()
        .forEach(region -> view.addRegionsBuilder().setName(region));
    view.addKeyspacesBuilder().setName("eventual").setMode(Mode.MODE_EVENTUAL);
    view.getMetadataGroupBuilder().addAllReplicas(ids);
    view.addShardsBuilder().addAllReplicas(ids);
    view.addSliceReplicasBuilder().addAllReplicas(ids);
    List<String> peers = ids.stream().map(id -> id + ".disk").toList();
    node("n1").getMetadataBuilder().addAllVoters(peers);
    shardOn("n1").addAllVoters(peers);
  }

  static SurveyedCluster of(int nodes) {
    return new SurveyedCluster(Stream.generate(() -> "").limit(nodes).toArray(String[]::new));
  }

  GetNodeStatusResponse.Builder node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  ShardStatus.Builder shardOn(String id) {
    return node(id).getShardsBuilder(0);
  }

  /** Places the shard on these nodes, in the metadata and in its leader's configuration. */
  void placeShard(String... ids) {
    view.getShardsBuilder(0).clearReplicas().addAllReplicas(List.of(ids));
    shardOn("n1").clearVoters().addAllVoters(Stream.of(ids).map(id -> id + ".disk").toList());
  }

  /** Runs a survey in which every timer is due at once, and a missing node never responds. */
  StopVerdict check(String... stopping) {
    Timers timers =
        (delay, task) -> {
          if (delay.equals(StopSurvey.LAG_MAX)) {
            duringThePause.run();
          }
          task.run();
          return () -> {};
        };
    return new StopSurvey(this::cluster, this::cluster, this::status, timers)
        .check(List.of(stopping))
        .toCompletableFuture()
        .join();
  }

  private CompletionStage<GetClusterResponse> cluster() {
    return completedFuture(view.build());
  }

  private CompletionStage<GetNodeStatusResponse> status(String id) {
    return nodes.containsKey(id) ? completedFuture(node(id).build()) : new CompletableFuture<>();
  }
}
