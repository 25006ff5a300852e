package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests clients that connect before their cluster is ready. */
@Timeout(30)
class ConnectTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(200);

  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(2);
    client = cluster.client().build();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void connectOpensASessionInEveryShard() {
    client.connect();
    assertEquals(2, cluster.index(), "a session in each shard");
    client.keyspace("k").put(bytes("key"), bytes("value"));
    assertEquals(3, cluster.index(), "only the write was added");
  }

  @Test
  void theViewFetchIsRetriedUntilItSucceeds() throws Exception {
    cluster.node(1).doesNotDescribe();
    CompletionStage<ClusterView> view = client.cluster();
    CompletableFuture<?> connected = CompletableFuture.runAsync(client::connect);
    while (cluster.node(1).clusterCalls() < 3) {
      Thread.onSpinWait();
    }
    assertFalse(view.toCompletableFuture().isDone());
    assertFalse(connected.isDone());
    cluster.node(1).describesAgain();
    assertEquals(2, done(view).shards().size());
    done(connected);
  }

  @Test
  void theViewFetchTimeoutGrowsWithEachRound() {
    cluster.node(1).describesAfter(Duration.ofMillis(1_500));
    client.connect();
    assertEquals(2, cluster.node(1).clusterCalls());
  }

  @Test
  void aConnectTimeoutReportsItsCause() throws Exception {
    cluster.node(1).doesNotDescribe();
    assertConnectFailsWith("as scripted");
    cluster.node(1).describesAgain();
    cluster.leaderIs("nobody");
    done(client.cluster()); // so that only the sessions are left for the short deadline
    assertConnectFailsWith("not every shard has opened a session within 200 ms");
  }

  private void assertConnectFailsWith(String reason) {
    CapstanException failure =
        assertThrows(CapstanException.class, () -> client.connect(SHORT_TIMEOUT));
    assertEquals(Failure.UNAVAILABLE, failure.failure());
    assertTrue(failure.toString().contains(reason), failure::toString);
  }
}
