package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.fake.FakeTicker;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how reads and clients are balanced across nodes. */
final class SpreadTest {
  private FakeCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void readsWithoutAPreferredNodeAreSpreadOverTheFollowers() throws Exception {
    try (CapstanClient client = withoutHedges().build()) {
      for (int i = 0; i < 100; i++) {
        done(client.keyspaceAsync("k").get(bytes("a")));
      }
    }

    assertEquals(0, cluster.node(1).receivedCount(), "n1 leads");
    assertTrue(cluster.node(2).receivedCount() > 20, () -> "n2 " + cluster.node(2).receivedCount());
    assertTrue(cluster.node(3).receivedCount() > 20, () -> "n3 " + cluster.node(3).receivedCount());
  }

  @Test
  void sessionReadsGoToTheLeaderOnlyJustAfterTheirOwnWrite() throws Exception {
    FakeTicker ticker = new FakeTicker();
    try (CapstanClient client = ticker.open(cluster.client())) {
      AsyncKeyspace writer = client.keyspaceAsync("k");
      done(writer.put(bytes("a"), bytes("1")));

      done(writer.get(bytes("a")));
      assertEquals(2, cluster.node(1).receivedCount(), "followers may not have the write yet");

      done(writer.in(client.newSession()).get(bytes("a")));
      ticker.advance(Duration.ofMillis(20));
      done(writer.get(bytes("a")));
      assertEquals(2, cluster.node(1).receivedCount());
    }
  }

  @Test
  void readsPreferNodesInTheClientsZone() throws Exception {
    cluster.zoneIs("n1", "a");
    cluster.zoneIs("n2", "a");
    cluster.zoneIs("n3", "b");
    for (String zone : List.of("a", "b", "c")) {
      try (CapstanClient client = withoutHedges().zone(zone).build()) {
        for (int i = 0; i < 30; i++) {
          done(client.keyspaceAsync("k").get(bytes("a")));
        }
      }
      if (zone.equals("a")) {
        assertEquals(30, cluster.node(2).receivedCount(), "the follower in the zone is preferred");
      }
      if (zone.equals("b")) {
        assertEquals(30, cluster.node(3).receivedCount());
      }
    }
    assertEquals(0, cluster.node(1).receivedCount(), "n1 is the leader");
    assertTrue(cluster.node(2).receivedCount() > 30, "no node is in zone c");

    cluster.zoneIs("n1", "d");
    try (CapstanClient client = withoutHedges().zone("d").build()) {
      done(client.keyspaceAsync("k").get(bytes("a")));
    }
    assertEquals(1, cluster.node(1).receivedCount(), "only the leader is in the zone");
  }

  @Test
  void clientsPickTheirFirstSeedAtRandom() throws Exception {
    for (int seed = 0; seed < 30; seed++) {
      try (CapstanClient client = startingAnywhere(seed).build()) {
        done(client.cluster());
      }
    }

    for (int number = 1; number <= 3; number++) {
      int calls = cluster.node(number).clusterCalls();
      assertTrue(calls >= 3, "n" + number + " was asked " + calls + " times");
    }
  }

  @Test
  void aClientThatPrefersANodeBeginsAtItsFirstSeed() throws Exception {
    for (int seed = 0; seed < 10; seed++) {
      try (CapstanClient client = startingAnywhere(seed).prefer("n1").build()) {
        done(client.cluster());
      }
    }

    assertEquals(10, cluster.node(1).clusterCalls());
  }

  /** Returns a builder with a frozen clock, so that hedged gets do not distort the counts. */
  private CapstanClient.Builder withoutHedges() {
    return cluster.client().ticker(new FakeTicker());
  }

  private CapstanClient.Builder startingAnywhere(long seed) {
    return cluster
        .client()
        .seeds(cluster.address("n1"), cluster.address("n2"), cluster.address("n3"))
        .random(Randoms.seeded(seed));
  }
}
