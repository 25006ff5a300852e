package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a mistake in a client's setup is named, and writes nothing. */
@Timeout(60)
class MistakenSetupTest {
  private static final Duration PATIENT = Duration.ofSeconds(20);

  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static CapstanClient.Builder client(String... seeds) {
    return CapstanClient.builder().seeds(seeds).deadline(PATIENT);
  }

  @Test
  void seedsOfTwoClustersAreRefusedWhicheverRespondsFirst() throws Exception {
    try (FakeCluster other = FakeCluster.overTcp(1)) {
      other.isReplaced();
      for (int run = 0; run < 4; run++) {
        var builder =
            client(cluster.address("n1"), other.address("n2")).random(Randoms.seeded(run));
        try (CapstanClient client = (run == 3 ? builder.region("eu") : builder).build()) {
          CapstanException refusal = failed(client.keyspaceAsync("k").put(bytes("a"), bytes("1")));
          assertEquals(Failure.WRONG_CLUSTER, refusal.failure());
          assertContains(refusal, cluster.address("n1"));
          assertContains(refusal, other.address("n2"));
        }
      }
      assertNull(cluster.row("a"));
      assertNull(other.row("a"));
    }
  }

  @Test
  void aliasesAndSilentSeedsOfOneClusterAreAccepted() throws Exception {
    String alias = cluster.address("n2").replace("127.0.0.1", "localhost");
    try (var silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
        CapstanClient client =
            client(cluster.address("n1"), alias, "127.0.0.1:" + silent.getLocalPort())
                .prefer("n1")
                .build()) {
      done(client.keyspaceAsync("k").put(bytes("a"), bytes("1")));
      assertEquals("1", cluster.row("a"));
    }
  }

  @Test
  void invisibleCharactersAroundSeedsAreIgnored() throws Exception {
    String seeds = "\uFEFF " + cluster.address("n1") + " ,\t" + cluster.address("n2") + "\r\n";
    try (CapstanClient client = client(seeds).prefer("n1").build()) {
      assertEquals("n1", done(client.cluster()).answeredBy());
    }
  }

  @Test
  void aMalformedSeedIsExplained() {
    Map.of(
            "http://db:7400", "not a URL",
            "db:7400/", "not a URL",
            "db", "the port is missing",
            "", "it is empty",
            "db:7400,", "it is empty",
            "a:7400 b:7400", "commas",
            "a:7400;b:7400", "commas",
            "::1:7400", "brackets",
            "\"db:7400\"", "quotes",
            "${SEEDS}", "variable")
        .forEach((seed, cause) ->
            assertContains(
                assertThrows(IllegalArgumentException.class, () -> client(seed)), cause));
  }

  @Test
  void aTokenThatIsMissingOrHasItsSchemeIsExplained() {
    var builder = CapstanClient.builder();
    assertContains(
        assertThrows(IllegalArgumentException.class, () -> builder.token("Bearer abc")), "Bearer");
    assertContains(
        assertThrows(NullPointerException.class, () -> builder.token(System.getenv("NO TOKEN"))),
        "variable");
    assertContains(
        assertThrows(NullPointerException.class, () -> builder.seeds(System.getenv("NO SEEDS"))),
        "variable");
  }

  @Test
  void everyCallOfAClosedClientSaysSo() throws Exception {
    CapstanClient client = client(cluster.address("n1")).build();
    client.connect();
    client.close();
    assertEquals(
        Failure.CLIENT_CLOSED, assertThrows(CapstanException.class, client::connect).failure());
    assertEquals(Failure.CLIENT_CLOSED, failed(client.cluster()).failure());
    Duration limit = Duration.ofSeconds(2);
    assertEquals(Failure.CLIENT_CLOSED, failed(client.admin().listKeyspaces(limit)).failure());
    assertEquals(
        Failure.CLIENT_CLOSED, failed(client.admin().dropKeyspaceIfExists("k", limit)).failure());
  }

  @Test
  void aStrongKeyspaceRefusesCountersBeforeAnythingIsWritten() throws Exception {
    try (CapstanClient client = client(cluster.address("n1")).build()) {
      var counters = new AsyncCounters(client.keyspaceAsync("k"));
      assertContains(failed(counters.add(bytes("visits"), 1)), "is STRONG");
      assertContains(failed(counters.get(bytes("visits"))), "is STRONG");
      assertEquals(0, cluster.index());
    }
  }

  private static void assertContains(Exception failure, String text) {
    assertTrue(failure.toString().contains(text), failure::toString);
  }
}
