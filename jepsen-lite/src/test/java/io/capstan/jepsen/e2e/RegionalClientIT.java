package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests clients with seeds in all regions, on both sides of a silent cut. */
@Tag("slow")
@Tag("consistency")
@Timeout(400)
class RegionalClientIT {
  private static final RegionLayout LAYOUT = RegionLayout.parse("eu,us,ap=3");
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final byte[] KEY = {'k'};
  private static final List<KeyspaceDefinition> KEYSPACES =
      List.of(local("carts", false), local("hits", true));

  private static KeyspaceDefinition local(String name, boolean siblings) {
    var keyspace =
        Keyspace.newBuilder().setName(name).setMode(Mode.MODE_EVENTUAL).setSiblings(siblings);
    keyspace
        .getOptionsBuilder()
        .setReadQuorum(Quorum.QUORUM_LOCAL_MAJORITY)
        .setWriteQuorum(Quorum.QUORUM_LOCAL_MAJORITY);
    return KeyspaceDefinition.of(keyspace.build());
  }

  @Test
  void aNewClientServesLocalQuorumsInARegionThatIsCutOff(@TempDir Path directory) {
    try (var network =
            ProxyNetwork.forAnyClient(Randoms.system(), Ticker.system()).inRegions(LAYOUT);
        var cluster =
            new ProcessCluster(
                directory,
                "regions",
                LAYOUT.nodeCount(),
                ServerJvm.ofThisProcess(),
                Map.of(),
                network)) {
      cluster.start();
      cluster.awaitReady();
      try (CapstanClient outside = clientIn("eu", cluster, network);
          CapstanClient inside = clientIn("ap", cluster, network)) {
        await(outside.admin().ensureKeyspaces(KEYSPACES, LIMIT));
        AsyncKeyspace strong = outside.keyspaceAsync("strong");
        await(strong.put(KEY, KEY));
        network.disturb(network.linksAround("ap"), new Disturbance.Cut());

        useLocalQuorums(inside);
        await(strong.delete(KEY));
        assertEquals(
            Optional.empty(),
            await(strong.with(RequestOptions.DEFAULT.withLevel(Level.STRONG)).get(KEY)).value());

        network.heal();
        var counters = new AsyncCounters(outside.keyspaceAsync("hits"));
        assertTrue(
            Poll.system()
                .until(LIMIT.multipliedBy(2), () -> await(counters.get(KEY)).value() == 7));
      }
    }
  }

  private static void useLocalQuorums(CapstanClient client) {
    AsyncKeyspace carts = client.keyspaceAsync("carts");
    await(carts.put(KEY, KEY, Duration.ofHours(1)));
    assertTrue(await(carts.batchGet(List.of(KEY))).value().get(0).isPresent());
    assertEquals(1, await(carts.scan(ScanRange.all()).nextPage()).rows().size());
    assertEquals(
        Set.copyOf(LAYOUT.nodesIn("ap")),
        await(carts.watches().now(KeyRanges.ALL)).getNodesMap().keySet());
    var counters = new AsyncCounters(client.keyspaceAsync("hits"));
    await(counters.add(KEY, 1));
    await(counters.add(KEY, 2));
    await(counters.add(KEY, 4, KEY));
    assertEquals(7, await(counters.get(KEY)).value());
    await(client.admin().ensureKeyspaces(KEYSPACES, LIMIT));
  }

  private static CapstanClient clientIn(
      String region, ProcessCluster cluster, ProxyNetwork network) {
    return CapstanClient.builder()
        .seeds(cluster.addresses())
        .clientChannels(network.channelsBeside(LAYOUT.nodesIn(region).get(0)))
        .region(region)
        .deadline(LIMIT)
        .build();
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
