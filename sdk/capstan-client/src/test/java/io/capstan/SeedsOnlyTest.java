package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests clients that are confined to forwarded ports. */
@Timeout(180)
class SeedsOnlyTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @Test
  void everyKindOfRequestSharesOneConnection(@TempDir Path directory) throws IOException {
    try (TestNode node = Fixtures.startNode(directory);
        Proxy seed = new Proxy(node.address)) {
      try (Capstan client = through(seed).build()) {
        useEverything(client);
        assertEquals(1, seed.connections());
        awaitMetric(node, "capstan_tunnel_open_connections 1");
      }
      awaitMetric(node, "capstan_tunnel_open_connections 0");
      awaitMetric(node, "capstan_tunnel_refused_connections_total 0");
    }
  }

  @Test
  @Tag("slow")
  void aSeedNeedsNoReplicaOfTheRows(@TempDir Path directory) throws IOException {
    try (ThreeNodes cluster =
        new ThreeNodes(
            directory, "--replication=1", "--strong-shards=3", "--timeout-request-max=30s")) {
      cluster.start(1, 2, 3);
      cluster.awaitReady(1, 2, 3);
      try (Proxy seed = new Proxy(cluster.node(2).address);
          Capstan client = through(seed).build()) {
        useEverything(client);
      }
    }
  }

  @Test
  @Tag("slow")
  void aSilentSeedIsReplacedAndItsWriteAppliesOnce(@TempDir Path directory) throws IOException {
    try (TestNode node = Fixtures.startNode(directory);
        Proxy first = new Proxy(node.address);
        Proxy second = new Proxy(node.address);
        Capstan client = through(first, second).prefer("n1").build()) {
      assertEquals(1, client.keyspace("strong").increment("n", 1));
      first.mute();
      assertEquals(2, client.keyspace("strong").increment("n", 1));
    }
  }

  private static void awaitMetric(TestNode node, String sample) {
    Await.until(sample, () -> node.page("/metrics").body().contains(sample));
  }

  private static void useEverything(Capstan client) {
    client.connect();
    client
        .keyspaces()
        .ensure(
            KeyspaceSpec.strong("history").fullHistory().hashTags(),
            KeyspaceSpec.eventual("crdts").siblings());
    Map<String, String> rows = new HashMap<>(Map.of("large", "x".repeat(1 << 20)));
    IntStream.range(0, 20).forEach(i -> rows.put("k" + i, "v" + i));
    for (String name : List.of("strong", "eventual")) {
      var unused = client.keyspace(name).putAll(rows);
      assertEquals(rows, client.keyspace(name).getAll(rows.keySet()));
      assertEquals(rows.size(), client.keyspace(name).scan().count());
    }
    Keyspace<String, String> strong = client.keyspace("strong");
    client.transact(tx ->
        IntStream.range(1, 9)
            .forEach(i -> tx.put(strong, "k" + i, tx.get(strong, "k0").orElseThrow())));
    assertEquals(Optional.of("v0"), strong.at(Level.STRONG).get("k8"));
    client.keyspace("crdts").counters().add("n", 3);
    assertEquals(3, client.keyspace("crdts").counters().get("n"));
    Keyspace<String, String> history = client.keyspace("history");
    try (Hold unused = history.lock("lock", LIMIT).acquire();
        Watcher watcher = new Watcher(history.watch("k"))) {
      history.put("k", "v");
      assertEquals(List.of("k=v"), watcher.next(1));
    }
  }

  private static Capstan.Builder through(Proxy... seeds) {
    return Capstan.builder()
        .seeds(Stream.of(seeds).map(Proxy::address).toList())
        .seedsOnly()
        .deadline(LIMIT);
  }
}
