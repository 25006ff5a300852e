package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A new cluster that grows from three nodes to six, without any command that changes shards. */
@Tag("slow")
@Tag("membership")
@Timeout(900)
class AutomaticGrowthIT {
  @RegisterExtension final Lab lab = new Lab();

  @Test
  void addedNodesGetTheirShareOfShards() {
    ProcessCluster cluster =
        lab.cluster(3, Map.of("shard-policy-window", "10s", "shard-split-size", "64MiB"));
    CapstanClient client = lab.client(cluster.addresses());
    CheckedRounds workload =
        lab.closing(new CheckedRounds(cluster.addresses(), "strong", CheckedRounds.THIS_RELEASE));
    workload.call();
    awaitStatus(cluster, "no change is due");

    for (String id : List.of("n4", "n5", "n6")) {
      cluster
          .add(
              cluster
                  .joining(id)
                  .with("shard-policy-window", "10s")
                  .with("shard-split-size", "64MiB"))
          .start();
    }
    cluster.awaitReady();
    admin(cluster, "node add n4 n5 n6");
    awaitStatus(cluster, "rebalancing to 6 shards waits");
    addSixteenMebibytes(client);
    Lab.AWAIT.until(
        () -> "there are six shards: " + admin(cluster, "shard policy"),
        Lab.TIMEOUT,
        () -> {
          workload.call();
          ClusterView view = Lab.get(client.admin().latestCluster());
          return view.shards().size() == 6 && view.movesLeft().none();
        });

    List<String> replicas =
        Lab.get(client.admin().latestCluster()).shards().stream()
            .flatMap(shard -> shard.getReplicasList().stream())
            .toList();
    cluster.nodes().forEach(node -> assertEquals(3, Collections.frequency(replicas, node.id())));
    workload.call();
    awaitStatus(cluster, "no change is due");
  }

  private static void addSixteenMebibytes(CapstanClient client) {
    Random random = new Random(1);
    for (int i = 0; i < 256; i++) {
      byte[] value = new byte[64 << 10];
      random.nextBytes(value);
      var unused = client.keyspace("strong").put(("ballast-" + i).getBytes(UTF_8), value);
    }
  }

  /** Waits until the output of {@code kv admin shard policy} contains a text. */
  static void awaitStatus(ProcessCluster cluster, String text) {
    Lab.AWAIT.until(
        () -> text + " is in: " + admin(cluster, "shard policy"),
        Lab.TIMEOUT,
        () -> admin(cluster, "shard policy").contains(text));
  }

  private static String admin(ProcessCluster cluster, String words) {
    Shell kv = new Shell();
    String line = "admin %s --timeout=1m --server=%s".formatted(words, cluster.addresses().get(0));
    assertEquals(0, kv.run((Object[]) line.split(" ")), kv::err);
    return kv.out();
  }
}
