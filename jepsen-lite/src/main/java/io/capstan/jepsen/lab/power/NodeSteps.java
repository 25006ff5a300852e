package io.capstan.jepsen.lab.power;

import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The power failures that hit only nodes. Each method returns with the nodes running again. */
record NodeSteps(LabCluster cluster, Inserts inserts, Failures failures) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int ELECTION_MILLIS = 1_000;
  private static final int SLICE_FILE_BYTES_MIN = 256 << 10;

  /**
   * Starts new nodes, and switches off their power once one has begun a Raft log. Leaves them down.
   */
  static void duringFormation(ProcessCluster nodes, Failures failures) {
    nodes.nodes().forEach(ServerProcess::start);
    Failures.await(
        "a node has a Raft log",
        () -> {
          failures.requireNoExit();
          return nodes.nodes().stream()
              .flatMap(node -> Failures.files(node.plan().data().resolve("raft")))
              .findAny()
              .isPresent();
        });
    failures.pauseUpTo(ELECTION_MILLIS);
    failures.powerOffAll();
  }

  void underLoad() {
    failures.powerOffAll();
    cluster.nodes().start();
  }

  void onLeader() {
    failures.powerOff(List.of(leader()));
    inserts.awaitProgress();
    cluster.nodes().start();
  }

  /**
   * Kills the leader, and switches off the power as soon as a node has stored a new term or vote.
   */
  void duringElection() {
    ServerProcess leader = leader();
    List<ServerProcess> others = cluster.nodes().othersThan(leader.id());
    List<Long> before = votes(others);
    leader.kill();
    Failures.await("a node votes", () -> !votes(others).equals(before));
    failures.powerOffAll();
    cluster.nodes().start();
  }

  /** Returns the modification times of the files with Ratis's terms and votes. */
  private static List<Long> votes(List<ServerProcess> nodes) {
    return nodes.stream()
        .flatMap(node -> Failures.files(node.plan().data().resolve("raft")))
        .filter(file -> file.getName().equals("raft-meta"))
        .map(file -> file.lastModified())
        .toList();
  }

  void duringSplit() {
    Resharder resharder = new Resharder(cluster.client());
    int shards = resharder.shards().size();
    resharder.split(resharder.shards().get(0));
    failures.pauseUpTo(1_000);
    failures.expectRunning("split", !resharder.migrations().isEmpty());
    failures.powerOffAll();
    cluster.nodes().start();
    resharder.await(shards + 1, TIMEOUT);
  }

  /**
   * Makes a node rebuild its EVENTUAL rows, and switches off the power once it has ingested a file.
   */
  void duringSliceIngestion() throws IOException {
    ServerProcess receiver = cluster.nodes().node("n3");
    Path rows = cluster.eventualRows(receiver.id());
    receiver.kill();
    cluster.loseRows(receiver.id());
    receiver.start();
    Failures.await(
        receiver.id() + " ingests a file",
        () ->
            Failures.files(rows)
                .anyMatch(file ->
                    file.getName().endsWith(".sst") && file.length() > SLICE_FILE_BYTES_MIN));
    failures.pauseUpTo(300);
    failures.expectRunning("rebuild", Files.exists(rows.resolveSibling("eventual.lost")));
    failures.powerOffAll();
    cluster.nodes().start();
    cluster.awaitComplete(receiver.id(), TIMEOUT);
  }

  private ServerProcess leader() {
    try (ClusterProbe probe = new ClusterProbe(cluster.nodes(), Duration.ofSeconds(2))) {
      return cluster
          .nodes()
          .node(ClusterProbe.awaitLeader("shard 0", TIMEOUT, () -> probe.shardLeader(0)));
    }
  }
}
