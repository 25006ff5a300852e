package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.security.DevCertificates;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.transport.TlsFiles;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests watches of change feeds across splits, merges, a failover and a change of roles. */
@Tag("slow")
@Timeout(300)
class FeedWatchClusterTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final KeyspaceSpec FEED = KeyspaceSpec.strong("feed").feed(Duration.ofHours(1));

  /** More keys than a client watches with separate requests. */
  private static final Set<String> KEYS = FeedWatchTest.numbered("k", 400).keySet();

  private int rounds;

  @Test
  void watchesAndBookmarksSurviveOneFourAndTwoShardsAndAFailover(@TempDir Path directory)
      throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=1");
        CapstanClient operator =
            CapstanClient.builder().seeds(cluster.addresses()).deadline(LONG).build();
        Capstan client = open(cluster);
        Capstan stale = open(cluster)) {
      client.keyspaces().ensure(FEED);
      stale.keyspaces().ensure(FEED);
      Keyspace<String, String> rows = client.keyspace("feed");
      Bookmark withOneShard = rows.watch().bookmark();
      var live = rows.watch().open();
      var narrow = KEYS.stream().map(key -> rows.watch(key).open()).toList();
      writeRound(rows);
      Bookmark midScan;
      List<ChangeEvent<String, String>> scanned = new ArrayList<>();
      try (var scan = rows.watch().fromScan().open()) {
        scanned.addAll(FeedWatchTest.take(scan, 100));
        midScan = scan.bookmark();
      }

      reshard(operator, 4, () -> {}); // an event of the idle split would break the sequences
      try (var scan = rows.watch().from(midScan).open()) {
        scan.initialEvents().forEach(scanned::add);
      }
      assertEveryRound(KEYS.size(), scanned);
      writeRound(rows);
      reshard(operator, 2, () -> writeRound(rows));
      writeRound(rows);
      cluster.stop(Fixtures.leader(cluster));
      writeRound(rows);

      var resumed = stale.keyspace("feed").watch().from(withOneShard).open();
      for (var cursor : List.of(live, resumed)) {
        assertEveryRound(KEYS.size(), FeedWatchTest.take(cursor, rounds * KEYS.size()));
      }
      narrow.forEach(cursor -> assertEveryRound(1, FeedWatchTest.take(cursor, rounds)));
    }
  }

  @Test
  void revokingTheRoleEndsAnIdleWatch(@TempDir Path tls, @TempDir Path data) throws IOException {
    DevCertificates certificates = new DevCertificates(tls);
    assertTrue(certificates.makeAuthority());
    certificates.makeNode(List.of());
    certificates.makeUser(DevCertificates.ADMIN);
    TlsFiles admin = certificates.of(DevCertificates.ADMIN).orElseThrow();
    try (TestNode node = new TestNode(data);
        CapstanClient operator =
            CapstanClient.builder().seeds(node.address).tls(admin).deadline(LONG).build()) {
      node.launch(
          Seams.system(),
          "--tls-ca=" + tls.resolve("ca.crt"),
          "--tls-cert=" + tls.resolve("node.crt"),
          "--tls-key=" + tls.resolve("node.key"));
      operator.connect();
      Await.result(
          operator
              .admin()
              .alterKeyspace(
                  AlterKeyspaceRequest.newBuilder()
                      .setName("strong")
                      .setFeedRetentionMillis(3_600_000)
                      .build()));
      var user = SetUserRequest.newBuilder().setName("reader").setNewToken(true);
      user.getGrantsBuilder().addGrants(Grant.newBuilder().setRole(Role.ROLE_READ));
      String token = Await.result(operator.admin().setUser(user.build())).getToken();
      try (Capstan reader =
              Capstan.builder()
                  .seeds(node.address)
                  .tls(admin.authorities())
                  .token(token)
                  .deadline(LONG)
                  .build();
          var cursor = reader.keyspace("strong").watch().open()) {
        operator.keyspace("strong").put(new byte[] {'k'}, new byte[0]);
        assertEquals("k", cursor.poll(LONG).orElseThrow().key());
        user.clearNewToken().getGrantsBuilder().clearGrants();
        Await.result(operator.admin().setUser(user.build()));
        FeedWatchTest.assertEnds(Failure.PERMISSION_DENIED, "role", cursor);
      }
    }
  }

  private void writeRound(Keyspace<String, String> rows) {
    String value = String.valueOf(rounds++);
    KEYS.stream()
        .map(key -> rows.async().put(key, value))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private void assertEveryRound(int keys, List<ChangeEvent<String, String>> events) {
    Map<String, List<String>> values =
        events.stream()
            .collect(
                Collectors.groupingBy(
                    ChangeEvent::key,
                    Collectors.mapping(e -> e.value().orElse("deleted"), Collectors.toList())));
    assertEquals(keys, values.size());
    List<String> expected = IntStream.range(0, rounds).mapToObj(String::valueOf).toList();
    values.forEach((key, seen) -> assertEquals(expected, seen, key));
  }

  private static void reshard(CapstanClient operator, int shards, Runnable meanwhile) {
    var change = ChangeShardsRequest.newBuilder();
    change.getRebalanceBuilder().setShards(shards);
    Await.result(operator.admin().changeShards(change.build()));
    Await.until(
        "there are " + shards + " shards",
        () -> {
          meanwhile.run();
          var view = Await.result(operator.admin().latestCluster());
          return view.toProto().getMigrationsCount() == 0 && view.shards().size() == shards;
        });
  }

  private static Capstan open(ThreeNodes cluster) {
    return Capstan.builder().seeds(cluster.addresses()).deadline(LONG).build();
  }
}
