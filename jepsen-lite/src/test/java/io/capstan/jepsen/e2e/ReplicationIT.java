package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.runtime.Ticker;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.SetReplicationRequest;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Changes of the number of replicas, under load in both modes. */
@Tag("slow")
@Tag("membership")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ReplicationIT {
  @RegisterExtension final Lab lab = new Lab();

  private final LoadDriver load = new LoadDriver("load");
  private final Map<String, Set<String>> written =
      Map.of("strong", ConcurrentHashMap.newKeySet(), "eventual", ConcurrentHashMap.newKeySet());

  @Test
  void aSingleNodeGrowsToSixAndShrinksToThree() {
    ProcessCluster cluster = lab.cluster(1, Map.of("strong-shards", "1"));
    CapstanClient client = startLoad(cluster);
    List<String> added = List.of("n2", "n3", "n4", "n5", "n6");
    added.forEach(id -> cluster.add(cluster.joining(id)).start());
    cluster.awaitReady();

    Members members = new Members(client);
    members.change(added.stream().map(Members::holds).toArray(Change[]::new));
    awaitReplicas(client, 3);
    members.change(Members.leaves("n1"), Members.leaves("n5"), Members.leaves("n6"));
    members.awaitMoved();
    List.of("n1", "n5", "n6").forEach(members::remove);
    load.stop();

    Lab.awaitAgreement(client);
    assertNothingIsLost(client);
  }

  @Test
  void theReplicationFactorChangesBothWaysAndSurvivesARestart() {
    ProcessCluster cluster = lab.cluster(5, Map.of("strong-shards", "1", "replication", "3"));
    CapstanClient client = startLoad(cluster);

    List.of(5, 3, 1).forEach(factor -> setReplication(client, factor));
    load.stop();
    ServerProcess holder = Lab.leader(cluster, 0);
    holder.kill();
    holder.start();
    cluster.awaitReady(holder.id());

    awaitReplicas(client, 1);
    assertNothingIsLost(client);
  }

  private void assertNothingIsLost(CapstanClient client) {
    written.forEach((keyspace, rows) -> {
      assertFalse(rows.isEmpty());
      assertEquals(rows, new HashSet<>(Rows.values(client.keyspaceAsync(keyspace))));
      Lab.measured("replication: %d rows in keyspace %s", rows.size(), keyspace);
    });
  }

  private CapstanClient startLoad(ProcessCluster cluster) {
    CapstanClient client = lab.client(cluster.addresses());
    lab.closing(load::stop);
    written.forEach((keyspace, rows) -> startLoad(client.keyspaceAsync(keyspace), rows));
    return client;
  }

  /** Writes new rows and reads earlier ones. A failed request makes {@code load.stop()} throw. */
  private void startLoad(AsyncKeyspace keyspace, Set<String> acknowledged) {
    load.startClosedLoop(
        Duration.ofMillis(20),
        number -> {
          keyspace.put(bytes(number), bytes(number)).toCompletableFuture().join();
          acknowledged.add(Long.toString(number));
          for (long earlier : List.of(number, number / 2)) {
            if (keyspace.get(bytes(earlier)).toCompletableFuture().join().value().isEmpty()) {
              throw new IllegalStateException("row " + earlier + " is missing");
            }
          }
        });
  }

  private static byte[] bytes(long number) {
    return Long.toString(number).getBytes(UTF_8);
  }

  private void setReplication(CapstanClient client, int factor) {
    get(
        client
            .admin()
            .setReplication(SetReplicationRequest.newBuilder().setReplication(factor).build()));
    awaitReplicas(client, factor);
  }

  private void awaitReplicas(CapstanClient client, int factor) {
    new Await(Ticker.system(), Duration.ofMillis(500))
        .until(
            () ->
                "everything has %d replicas: %s"
                    .formatted(factor, get(client.cluster()).movesLeft()),
            Lab.TIMEOUT,
            () -> load.hasFailed() || hasReplicas(get(client.cluster()), factor));
    if (load.hasFailed()) {
      load.stop();
    }
    Lab.measured("replication: reached %d replicas", factor);
  }

  private static boolean hasReplicas(ClusterView view, int factor) {
    return view.movesLeft().none()
        && view.toProto().getReplication() == factor
        && view.shards().stream().allMatch(shard -> shard.getReplicasCount() == factor)
        && view.toProto().getSliceReplicasList().stream()
            .allMatch(slice -> slice.getReplicasCount() == factor);
  }
}
