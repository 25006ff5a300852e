package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.CheckedLoad;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.ChangeNodesRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A lab that grows one node with default settings to six nodes, three replicas and six shards, and
 * shrinks the cluster to three nodes and three shards, under load in both modes. No request may
 * fail, no write may be lost, and the replicas must be equal at both sizes.
 */
public final class ScaleOutLab implements LivenessLab {
  private static final int REPLICAS = 3;
  private static final Duration REBALANCE_MAX = Duration.ofMinutes(10);

  @Override
  public String name() {
    return "scale-out";
  }

  @Override
  public String description() {
    return "one node grows to six and shrinks to three, with no failed request";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(5);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) {
    LabReport report = new LabReport(context);
    String from = report.setting("KV_SCALE_FROM", "");
    int rate = report.setting("KV_SCALE_RATE", brief ? 10 : 50);
    ServerJvm first = from.isEmpty() ? ServerJvm.ofThisProcess() : release(Path.of(from));
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), 1, first, Map.of(), new LoopbackNetwork())
            .watchedBy(context)) {
      Scenario scenario = new Scenario(cluster, report, rate, brief ? 4 : 6);
      scenario.underLoad("one_node", () -> Await.sleep(Duration.ofSeconds(5)));
      if (!from.isEmpty()) {
        report.time("upgrade", scenario::upgrade);
      }
      scenario.underLoad("grow", scenario::grow);
      scenario.underLoad("shrink", scenario::shrink);
      return report.outcome(scenario.loads, List.of());
    }
  }

  private static ServerJvm release(Path lib) {
    if (!lib.isAbsolute() || !Files.isRegularFile(lib.resolve("kv.jar"))) {
      throw new IllegalArgumentException(
          "KV_SCALE_FROM is " + lib + "; set it to the absolute path of a release's lib directory");
    }
    return ServerJvm.ofThisProcess().withClasses(lib.resolve("*").toString());
  }

  private static final class Scenario {
    private final LabCluster cluster;
    private final LabReport report;
    private final int rate;
    private final List<String> nodes;
    private final Members members;
    private final List<CheckedLoad> loads = new ArrayList<>();

    Scenario(LabCluster cluster, LabReport report, int rate, int nodes) {
      this.cluster = cluster;
      this.report = report;
      this.rate = rate;
      this.nodes = IntStream.rangeClosed(1, nodes).mapToObj(number -> "n" + number).toList();
      this.members = new Members(cluster.client());
    }

    /** Runs a phase under load. The load then stops, because EVENTUAL digests need quiescence. */
    void underLoad(String phase, Runnable steps) {
      report.liveness().phase(phase);
      CheckedLoad strong = startLoad(phase, "strong");
      CheckedLoad eventual = startLoad(phase, "eventual");
      try (strong;
          eventual) {
        steps.run();
      }
      report.put(phase + "_failures", strong.failures() + eventual.failures());
      report.put(phase + "_strong_longest_write_ms", strong.takeLongestWrite().toMillis());
      report.put(phase + "_eventual_longest_write_ms", eventual.takeLongestWrite().toMillis());
      report.time(phase + "_equal_digests", cluster::awaitEqual);
    }

    private CheckedLoad startLoad(String phase, String keyspace) {
      CheckedLoad load =
          new CheckedLoad(
              phase + "-" + keyspace,
              cluster.client().keyspace(keyspace),
              SliceRanges.ALL,
              rate,
              report.liveness());
      loads.add(load);
      return load;
    }

    void upgrade() {
      ServerProcess node = cluster.nodes().node("n1");
      node.stop();
      cluster.nodes().add(node.plan(), ServerJvm.ofThisProcess());
      cluster.start(node.id());
      var unused =
          Retried.get(
              "the upgrade is finished",
              () ->
                  cluster
                      .client()
                      .admin()
                      .finishUpgrade(node.id(), List.of())
                      .thenApply(done -> node)
                      .toCompletableFuture()
                      .join());
    }

    void grow() {
      List<String> added = nodes.subList(1, nodes.size());
      added.forEach(id -> cluster.join(id, ServerJvm.ofThisProcess()));
      report.time("grow_nodes", () -> change(added, Members::holds));
      report.time(
          "grow_replicas",
          () -> {
            members.setReplication(REPLICAS);
            members.awaitReplication(REPLICAS);
          });
      report.time("grow_shards", () -> rebalance(nodes));
    }

    /** Removes the oldest nodes, so that all the original data has to move. */
    void shrink() {
      List<String> removed = nodes.subList(0, nodes.size() - REPLICAS);
      report.time("shrink_nodes", () -> change(removed, Members::leaves));
      removed.forEach(cluster::remove);
      report.time("shrink_shards", () -> rebalance(nodes.subList(removed.size(), nodes.size())));
    }

    private void change(List<String> ids, Function<String, ChangeNodesRequest.Change> change) {
      members.change(ids.stream().map(change).toArray(ChangeNodesRequest.Change[]::new));
      members.awaitMoved();
    }

    /** Rebalances to one shard per node, and checks that every node holds STRONG data. */
    private void rebalance(List<String> holders) {
      Resharder resharder = new Resharder(cluster.client());
      resharder.rebalance(holders.size());
      resharder.await(holders.size(), REBALANCE_MAX);
      members.awaitReplication(REPLICAS);
      List<String> actual =
          resharder.shards().stream()
              .flatMap(shard -> shard.getReplicasList().stream())
              .distinct()
              .sorted()
              .toList();
      if (!actual.equals(holders)) {
        throw new IllegalStateException("the shards are on " + actual + " instead of " + holders);
      }
    }
  }
}
