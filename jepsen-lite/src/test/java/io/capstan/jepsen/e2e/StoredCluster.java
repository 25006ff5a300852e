package io.capstan.jepsen.e2e;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The files of a three-node cluster that a release wrote. The nodes' addresses are part of the
 * stored state, so the ports are fixed and only one such cluster can run at a time.
 *
 * @param resource a {@link PackedDirectory} on the class path
 * @param id the cluster id
 * @param strongShards the number of STRONG shards that the cluster was formed with
 */
record StoredCluster(String resource, String id, int strongShards) {
  private static final int PORT = 17_400;

  /** The port of the etcd API, which only n1 serves. */
  static final int ETCD_PORT = PORT + 300;

  /** Unpacks the files into {@code lab.directory(id)} and returns the cluster, not yet started. */
  ProcessCluster unpack(Lab lab) throws IOException {
    ProcessCluster cluster = lab.planned(id, 0, Map.of());
    Path directory = lab.directory(id).toAbsolutePath();
    try (InputStream packed = StoredCluster.class.getResourceAsStream(resource)) {
      PackedDirectory.unpack(Objects.requireNonNull(packed, resource), directory);
    }
    List<NodePlan> plans = IntStream.range(0, 3).mapToObj(index -> plan(index, directory)).toList();
    String initial =
        plans.stream()
            .map(plan -> plan.id() + "=" + plan.address())
            .collect(Collectors.joining(","));
    plans.forEach(plan -> cluster.add(plan.with("initial-nodes", initial)));
    return cluster;
  }

  static NodePlan purgingEarly(NodePlan plan) {
    return plan.with("raft-log-flush-bytes", "64KiB");
  }

  private NodePlan plan(int index, Path directory) {
    String node = "n" + (index + 1);
    NodePlan.Ports ports = new NodePlan.Ports(PORT + index, PORT + 100 + index, PORT + 200 + index);
    return purgingEarly(new NodePlan(node, ports, directory.resolve(node), Map.of()))
        .with("cluster-id", id)
        .with("strong-shards", Integer.toString(strongShards))
        .with(NodePlan.ETCD_PORT, Integer.toString(index == 0 ? ETCD_PORT : 0));
  }
}
