package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Feed;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.server.cluster.recovery.OfflineShards;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FullDisk;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Shard;
import io.capstan.watch.FeedBookmarks;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests of a change feed's settings and bookmarks through administration, restores and recoveries.
 */
@Tag("slow")
@Timeout(300)
class FeedLifecycleTest {
  private static final int ROWS = 16;

  @TempDir private Path root;

  @Test
  void aFeedStartsAtOnceIsReportedAndCanBeTurnedOffOnAFullDisk() throws Exception {
    var disk = new FullDisk();
    try (var cluster = new Bank(root, 1, Seams.system().withFiles(disk), "--strong-shards=2");
        var client = connect(cluster)) {
      assertContains(
          "feed 24h up to 2GiB",
          cluster.run(0, "keyspace", "alter", "strong", "--feed", "1d", "--feed-bytes", "2GiB"));
      write(client);
      FeedBookmark oldest =
          FeedBookmarks.oldest(
              cluster.cluster().keyspace("strong").orElseThrow().getFeed().getId(),
              SliceRanges.ALL);
      assertEquals(ROWS, changesAfter(client, oldest));
      assertContains(
          "feed 24h",
          cluster.run(0, "keyspace", "create", "strong", "--feed", "90m", "--if-not-exists"));
      cluster.run(0, "admin", "compact", "strong");
      assertContains(
          "\"feed_millis\":86400000.*\"feed_bytes\":[1-9]",
          cluster.run(0, "keyspace", "describe", "strong", "--json"));
      String metrics = page(cluster, "/metrics");
      assertContains("capstan_feed_retained_bytes.keyspace=.strong.. [1-9]", metrics);
      assertContains(
          "capstan_feed_oldest_age_seconds.keyspace=.strong.. [0-9]{1,3}[.]0\n", metrics);
      assertContains("capstan_watch_sent_changes_total " + ROWS, metrics);
      long live = space(cluster).getLiveBytes();

      disk.leave(20);
      Await.untilPollingSlowly(
          "the disk is full",
          () -> page(cluster, "/metrics").contains("capstan_disk_refusing_boolean 1"));
      cluster.run(0, "keyspace", "alter", "strong", "--feed", "off");

      assertRefused(client, oldest);
      assertContains("capstan_watch_compacted_requests_total 2", page(cluster, "/metrics"));
      Await.untilPollingSlowly(
          "the feed is discarded", () -> space(cluster).getLiveBytes() < live * 3 / 4);
    }
  }

  @Test
  void aRestoreOfFilesAndAnOfflineRecoveryEachRestartTheFeed() throws IOException {
    // A restore into the backup's own cluster would use puts, which the feed records.
    try (var source = new Bank(root.resolve("source"), 1, Seams.system())) {
      var random = new Random(1);
      byte[] value = new byte[1 << 20];
      for (int i = 0; i < 18; i++) {
        random.nextBytes(value);
        source.put("strong", "large" + i, value);
      }
      source.backUp("backups");
    }
    try (var cluster = new Bank(root, 1, Seams.system())) {
      FeedBookmark bookmark = enableFeed(cluster);

      cluster.restore("source/backups", "strong", "strong");
      bookmark = assertRestarted(cluster, bookmark);

      cluster.split(0);
      cluster.awaitShards(2);
      cluster.recover(Substitutes.NONE);
      assertRestarted(cluster, bookmark);
    }
  }

  @Test
  void aShardThatARecoveryCopiesGetsANewFeed() throws IOException {
    try (var cluster = new Bank(root, 1, Seams.system(), "--strong-shards=2")) {
      FeedBookmark bookmark = enableFeed(cluster);
      try (var client = connect(cluster)) {
        write(client);
      }
      cluster.run(0, "admin", "compact");
      cluster.stop("n0");
      // Shard 0 appears to have missed the migration that took its middle slices.
      try (var store = RocksRowStore.open(root.resolve("n0/strong"), RocksOptions.STRONG)) {
        var shards = new OfflineShards(store);
        var state = new ClusterState(ClusterMetadata.getDefaultInstance());
        shards.conform(state, Shard.newBuilder().setId(0).setSlices(256).build(), List.of(), 1);
        shards.conform(
            state,
            Shard.newBuilder().setId(1).setFirstSlice(64).setSlices(32).build(),
            List.of(),
            2);
        store.flush();
      }

      cluster.recover(Substitutes.NONE);

      assertEquals(3, cluster.cluster().shards().size());
      assertRestarted(cluster, bookmark);
    }
  }

  /** Each node has the only replica of a shard, and n0 also that of the metadata. */
  @ParameterizedTest
  @ValueSource(strings = {"n0", "n1"})
  void anOnlineRecoveryRestartsTheFeedInLostAndIntactShards(String lost) throws IOException {
    try (var cluster = new Bank(root, 2, Seams.system(), "--strong-shards=2", "--replication=1")) {
      FeedBookmark bookmark = enableFeed(cluster);
      cluster.stop(lost);

      cluster.run(0, "admin", "recover", "--lost", lost, "--yes");

      assertRestarted(cluster, bookmark);
    }
  }

  @Test
  void anOnlineRecoveryFromAMinorityRestartsTheFeed() throws IOException {
    try (var cluster = new Bank(root, 3, Seams.system())) {
      enableFeed(cluster);
      long epoch = cluster.cluster().epoch();
      try (var channels = new PlaintextChannels(1)) {
        var survivor = AdminGrpc.newBlockingStub(channels.open(cluster.addresses.get(0)));
        Await.untilPollingSlowly(
            "n0 knows the feed",
            () -> survivor.getCluster(GetClusterRequest.getDefaultInstance()).getEpoch() >= epoch);
      }
      cluster.stop("n0");
      cluster.run(0, "keyspace", "alter", "strong", "--feed", "off");
      FeedBookmark missed = enableFeed(cluster);
      cluster.stop("n1");
      cluster.stop("n2");
      cluster.restart("n0");

      cluster.run(0, "admin", "recover", "--lost", "n1,n2", "--yes");

      assertRestarted(cluster, missed);
    }
  }

  private static FeedBookmark enableFeed(Bank cluster) {
    cluster.run(0, "keyspace", "alter", "strong", "--feed", "1h");
    try (var client = connect(cluster)) {
      return Await.result(feed(client).now(KeyRanges.ALL));
    }
  }

  private static FeedBookmark assertRestarted(Bank cluster, FeedBookmark before) {
    try (var client = connect(cluster)) {
      FeedBookmark now = Await.result(feed(client).now(KeyRanges.ALL));
      write(client);
      assertTrue(now.getId() > before.getId());
      assertRefused(client, before);
      assertEquals(ROWS, changesAfter(client, now));
      return now;
    }
  }

  private static void assertRefused(CapstanClient client, FeedBookmark bookmark) {
    pages(client, bookmark)
        .forEach(page -> assertEquals(Failure.REVISION_COMPACTED, Await.code(page)));
  }

  private static int changesAfter(CapstanClient client, FeedBookmark bookmark) {
    return pages(client, bookmark).mapToInt(page -> Await.result(page).getChangesCount()).sum();
  }

  private static Stream<CompletionStage<ChangesResult>> pages(
      CapstanClient client, FeedBookmark bookmark) {
    return Await.result(feed(client).divide(bookmark)).stream()
        .map(part ->
            feed(client)
                .read(
                    ReadChanges.newBuilder()
                        .setKeys(KeyRanges.ALL)
                        .setFeed(FeedRead.newBuilder().setFrom(part))
                        .build()));
  }

  private static void write(CapstanClient client) {
    var random = new Random(2);
    for (int i = 0; i < ROWS; i++) {
      byte[] value = new byte[16 << 10];
      random.nextBytes(value);
      client.keyspace("strong").put(("key" + i).getBytes(UTF_8), value);
    }
  }

  private static KeyspaceSpace space(Bank cluster) {
    return Await.result(cluster.admin().keyspaceSpace("n0")).get(0);
  }

  private static String page(Bank cluster, String path) {
    URI uri = URI.create("http://" + cluster.cluster().nodes().get(0).getAdminAddress() + path);
    try (InputStream body = uri.toURL().openStream()) {
      return new String(body.readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Feed feed(CapstanClient client) {
    return client.keyspaceAsync("strong").feed();
  }

  private static CapstanClient connect(Bank cluster) {
    return CapstanClient.builder().seeds(cluster.addresses).deadline(Bank.TIMEOUT).build();
  }

  private static void assertContains(String pattern, String text) {
    assertTrue(Pattern.compile(pattern).matcher(text).find(), () -> pattern + " is not in " + text);
  }
}
