package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.ShardHistory;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** TTLs and leases of STRONG keyspaces under a wrong clock, and across an outage. */
@Tag("slow")
@Tag("consistency")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ShardTimeIT {
  private static final String CLOCK_FILE = "clock.millis";
  private static final Map<String, String> SETTINGS = Map.of("faults", "clock=" + CLOCK_FILE);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final byte[] LONG_LIVED = "long-lived".getBytes(UTF_8);
  private static final byte[] SHORT_LIVED = "short-lived".getBytes(UTF_8);

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();

  @Test
  void aLeaderWhoseClockIsAYearOffNeitherExpiresRowsNorStopsWrites() throws IOException {
    ProcessCluster cluster = lab.cluster(3, SETTINGS);
    Keyspace rows = strong(cluster);
    rows.put(LONG_LIVED, LONG_LIVED, Duration.ofHours(1));

    for (Duration offset : List.of(YEAR, YEAR.negated())) {
      ServerProcess leader = Lab.leader(cluster, 0);
      setClock(leader, offset);
      assertExpiresOnTime(rows);
      assertTrue(rows.get(LONG_LIVED).value().isPresent());
      setClock(leader, Duration.ZERO);
    }
  }

  @Test
  void aResetLetsShardTimeRunAgain() throws IOException {
    ProcessCluster cluster = lab.cluster(1, SETTINGS); // a single node has no peers to correct it
    Keyspace rows = strong(cluster);
    rows.put(LONG_LIVED, LONG_LIVED, Duration.ofHours(1));
    setClock(cluster.node("n1"), YEAR);
    awaitGone(rows, LONG_LIVED);
    setClock(cluster.node("n1"), Duration.ZERO);
    String server = cluster.addresses().get(0);
    Lab.AWAIT.until(
        kv::out,
        Lab.TIMEOUT,
        () -> kv.run("admin", "clock", "--server", server) == 0 && kv.out().contains("31,53"));

    assertEquals(0, kv.run("admin", "clock", "--reset", "--server", server), kv::err);

    assertTrue(kv.out().matches("(?s).*\\s0 s\\s*"), kv::out);
    assertEquals(Optional.empty(), rows.get(LONG_LIVED).value());
    assertExpiresOnTime(rows);
  }

  @Test
  void aLeaseOutlivesAnOutageAndARowWithTheSameTtlDoesNot() throws IOException {
    ProcessCluster cluster = lab.cluster(3, SETTINGS);
    CapstanClient client = lab.client(cluster.addresses());
    Keyspaces.ensure(
        client,
        "locks",
        () ->
            client
                .admin()
                .createHistoryKeyspace(
                    "locks",
                    Retention.getDefaultInstance(),
                    false,
                    KeyspaceOptions.getDefaultInstance()));
    ShardHistory locks = get(client.keyspaceAsync("locks").historyOf(LONG_LIVED));
    Duration ttl = Duration.ofMinutes(10);
    long lease = get(locks.grant(0, ttl)).getLease().getLease().getId();
    Keyspace rows = strong(cluster);
    rows.put(SHORT_LIVED, SHORT_LIVED, ttl);

    cluster.killAll();
    for (ServerProcess node : cluster.nodes()) {
      setClock(node, Duration.ofHours(1)); // the outage
    }
    cluster.start();

    assertEquals(Optional.empty(), rows.get(SHORT_LIVED).value());
    assertEquals(lease, get(locks.keepAlive(lease)).getLease().getLease().getId());
  }

  private Keyspace strong(ProcessCluster cluster) {
    return lab.client(cluster.addresses())
        .keyspace("strong")
        .with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
  }

  private static void assertExpiresOnTime(Keyspace rows) {
    rows.put(SHORT_LIVED, SHORT_LIVED, Duration.ofSeconds(2));
    awaitGone(rows, SHORT_LIVED);
  }

  private static void awaitGone(Keyspace rows, byte[] key) {
    Lab.AWAIT.until(
        () -> "the row has expired", Duration.ofMinutes(1), () -> rows.get(key).value().isEmpty());
  }

  private static void setClock(ServerProcess node, Duration offset) throws IOException {
    Path file = node.plan().directory().resolve(CLOCK_FILE);
    Path written =
        Files.writeString(
            file.resolveSibling(CLOCK_FILE + ".new"), Long.toString(offset.toMillis()));
    Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
