package io.capstan.jepsen.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Value;
import io.capstan.jepsen.cluster.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Tests {@link CapstanCluster} with ordinary clients that connect through its seeds. */
@CapstanCluster
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
@Tag("tools")
class CapstanClusterIT {
  static final byte[] SEAT = "12A".getBytes(UTF_8);

  @Test
  @Order(1)
  void anIsolatedLeaderIsReplacedAndStillServesEventualReads(FaultyCluster cluster) {
    cluster.createStrongKeyspace("bookings");
    cluster.createStrongKeyspace("bookings");
    assertThrows(IllegalArgumentException.class, () -> cluster.leader("eventual"));
    String old = cluster.leader("bookings");
    try (CapstanClient client = client(cluster, old)) {
      put(client, "Ann");
      cluster.cutOff(old);
      put(client, "Bob");
      // Polls, because the client hedges to another node when the preferred one is slow.
      Await.system()
          .until(
              () -> old + " serves its stale value",
              Duration.ofMinutes(1),
              () -> get(client, Level.EVENTUAL).equals("Ann"));
      assertEquals("Bob", get(client, Level.STRONG));
    }
    String successor = cluster.leader("bookings");
    assertNotEquals(old, successor);
    cluster.kill(successor);
    List<String> others = new ArrayList<>(cluster.nodes());
    others.removeAll(List.of(old, successor));
    cluster.pause(others.get(0));
  }

  @Test
  @Order(2)
  void theNextTestHasTheSameClusterWithoutItsFaults(FaultyCluster cluster) {
    for (String node : cluster.nodes()) {
      try (CapstanClient client = client(cluster, node)) {
        assertEquals("Bob", get(client, Level.STRONG));
        assertTrue(client.admin().nodeStatus(node).toCompletableFuture().join().getReady());
      }
    }
  }

  static CapstanClient client(FaultyCluster cluster, String preferred) {
    return CapstanClient.builder()
        .seeds(cluster.seeds())
        .prefer(preferred)
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  static void put(CapstanClient client, String value) {
    var unused = client.keyspace("bookings").put(SEAT, value.getBytes(UTF_8));
  }

  private static String get(CapstanClient client, Level level) {
    RequestOptions options = RequestOptions.DEFAULT.withLevel(level);
    Value value = client.keyspace("bookings").with(options).get(SEAT).value().orElseThrow();
    return new String(value.bytes(), UTF_8);
  }

  /** A deliberately failing test. It is nested so that the build does not discover it. */
  @CapstanCluster(nodes = 1, freshForEachTest = true, settings = "replication=1")
  static class Failing {
    @Test
    void fails(FaultyCluster cluster) {
      fail("with " + cluster.nodes());
    }
  }

  @Test
  @Order(3)
  void aFailureSaysWhereTheLogsAre() {
    List<Throwable> failures = new ArrayList<>();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(Failing.class)).build(),
            new TestExecutionListener() {
              @Override
              public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                result.getThrowable().ifPresent(failures::add);
              }
            });
    assertEquals(1, failures.size(), failures::toString);
    assertEquals("with [n1]", failures.get(0).getMessage());
    String message = String.valueOf(failures.get(0).getSuppressed()[0].getMessage());
    Path node = Path.of(message.replaceFirst(".*: ", "").replace("*/console.log", "n1"));
    assertTrue(Files.exists(node.resolve("console.log")), message);
    assertFalse(Files.exists(node.resolve("data")), message);
  }
}
