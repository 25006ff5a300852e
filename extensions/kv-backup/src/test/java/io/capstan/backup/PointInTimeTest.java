package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.archive.Chain;
import io.capstan.backup.archive.ChainWriter;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.client.Feed;
import io.capstan.ring.SliceRanges;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedPage;
import io.capstan.v1.FeedRead;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Retention;
import io.capstan.watch.FeedBookmarks;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests of {@code kv backup follow} and {@code restore --at} against a single node. */
@Tag("slow")
@Timeout(300)
class PointInTimeTest {
  @TempDir private Path root;
  private volatile long clockErrorMillis;
  private Bank bank;
  private Path location;

  @BeforeEach
  void start() throws IOException {
    location = root.resolve("backups");
    bank =
        new Bank(
            root,
            1,
            Seams.system().withClock(() -> Instant.now().plusMillis(clockErrorMillis)),
            "--strong-shards=2");
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    put("orders", "a", "1");
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void aDeleteIsUndoneFromABackupThatPrecedesTheFollower() {
    bank.run(0, "keyspace", "create", "stock", "--feed", "2h");
    backup(0, "create");
    String early = now();
    bank.client()
        .transact(transaction -> {
          transaction.put("orders", bytes("b"), bytes("2"), Duration.ofHours(1));
          transaction.put("stock", bytes("b"), bytes("3"));
        });
    var orders = bank.client().keyspace("orders");
    orders.put(bytes("brief"), bytes("4"), Duration.ofMillis(1));
    String intact = now();
    orders.delete(bytes("a"));
    assertFalse(backup(0, "follow --once").contains("taking a backup"));

    String both = backup(0, "restore --at latest -k orders --as o -k stock --as s");
    assertFalse(both.contains("warning"), both);
    assertEquals(Map.of("b", "2"), bank.rows("o"));
    assertEquals(Map.of("b", "3"), bank.rows("s"));
    assertEmptyFeed("s", Duration.ofHours(2));

    bank.run(0, "keyspace", "alter", "orders", "--feed", "3h");
    assertContains("also wrote stock", backup(0, "restore -k orders --replace --at " + intact));
    assertEquals(Map.of("a", "1", "b", "2"), bank.rows("orders"));
    assertTrue(orders.get(bytes("b")).value().orElseThrow().expiresAt().isPresent());
    assertEmptyFeed("orders", Duration.ofHours(3));
    backup(0, "follow --once");
    backup(0, "restore -k orders --replace --at " + early);
    assertEquals(Map.of("a", "1"), bank.rows("orders"));
    assertContains(
        "also wrote orders", backup(0, "restore -k stock --replace " + backups().ids().get(0)));
    assertEmptyFeed("stock", Duration.ofHours(2));
  }

  @Test
  void gapsAndOtherKeyspacesAreRefusedAndRetentionKeepsWindows() throws IOException {
    String before = now();
    await(
        bank.admin()
            .createHistoryKeyspace(
                "locks",
                Retention.newBuilder().setRevisions(100).build(),
                false,
                KeyspaceOptions.getDefaultInstance()));
    bank.run(0, "keyspace", "alter", "orders", "--feed-bytes", "1KiB");
    backup(0, "follow --once");
    IntStream.range(0, 5).forEach(i -> put("orders", "a", "x".repeat(2000)));
    String lost = now();
    assertContains("has a gap", backup(0, "follow --once"));

    String restore = "restore --replace --patience 1s -k orders --at ";
    assertContains("is in a gap", backup(2, restore + lost));
    assertContains("is before the restorable window", backup(2, restore + before));
    assertContains("is after the restorable window", backup(2, restore + now()));
    assertContains("is in the future", backup(2, restore + "2999-01-01T00:00Z"));
    String all = backup(2, "restore --at latest");
    List.of(
            "\"eventual\" is EVENTUAL",
            "\"strong\" has no change feed",
            "\"locks\" has history",
            "-k orders")
        .forEach(reason -> assertContains(reason, all));
    assertContains("is EVENTUAL", backup(2, "follow -k eventual"));

    assertContains("RESTORABLE FROM", backup(0, "list"));
    assertContains("--force", backup(3, "remove " + backups().ids().get(0)));
    assertContains("is kept for the restorable window", backup(0, "create --keep 1"));
    assertEquals(
        2,
        backup(0, "list --json").lines().filter(line -> line.contains("restorable_until")).count());
    long second = Instant.now().getEpochSecond();
    Await.until("the next backup has a new ID", () -> Instant.now().getEpochSecond() > second);
    backup(0, "create --keep 1 --keep-window 1ms");
    assertEquals(1, backups().ids().size());
    assertEquals(1, backups().archive().chainNames("").size());
    assertFalse(backup(0, "follow --once").contains("taking a backup"));
    backup(0, "verify");
    Files.writeString(
        location.resolve(backups().archive().chains("").get(0).segments().get(0).name()), "rot");
    assertContains("is corrupt", backup(3, "verify"));
    backup(0, "follow --once");
    backup(0, "restore --replace -k orders --at latest");
  }

  @Test
  void largeChangesAreIngestedByANewCluster() throws IOException {
    put("orders", "kept", "1");
    put("orders", "large0", "1");
    backup(0, "follow --once");
    var random = new Random(1);
    for (int i = 0; i < 20; i++) {
      byte[] value = new byte[1 << 20];
      random.nextBytes(value);
      bank.put("orders", "large" + i, value);
    }
    bank.client().keyspace("orders").delete(bytes("a"));
    Map<String, String> expected = bank.rows("orders");
    String time = now();
    put("orders", "large1", "later");
    bank.run(0, "admin", "shard", "merge", "0", "1");
    backup(0, "follow --once");
    bank.close();

    bank = new Bank(root.resolve("new"), 1, Seams.system(), "--strong-shards=3");
    backup(0, "restore -k orders --at " + time);
    assertTrue(expected.equals(bank.rows("orders")));
    assertTrue(Files.exists(root.resolve("new/n0/loads")));
    assertEmptyFeed("orders", Duration.ofHours(1));
  }

  @Test
  void aFollowerOutlastsNewDroppedAndReplacedKeyspacesAndARecovery() throws IOException {
    String metrics = new TestNode(root.resolve("unused")).address;
    try (var follower = new FollowerProcess(bank, location, "--metrics", metrics)) {
      follower.awaitOutput("orders can be restored");
      bank.run(0, "keyspace", "create", "carts", "--feed", "1h");
      follower.awaitOutput("carts can be restored");
      try (InputStream page = URI.create("http://" + metrics + "/metrics").toURL().openStream()) {
        assertContains(
            "capstan_backup_archive_lag_seconds{keyspace=\"carts\"} ",
            new String(page.readAllBytes(), UTF_8));
      }
      put("carts", "a", "2");
      backup(0, "restore -k carts -k orders --replace --at now");
      follower.awaitOutput("\"carts\" was replaced.*carts can be restored");

      await(bank.admin().dropKeyspace("carts"));
      follower.awaitOutput("\"carts\" was dropped");
      assertContains("is ambiguous", backup(2, "restore -k carts --at latest"));
      List<String> ids = backups().ids();
      backup(0, "restore -k carts --at latest " + ids.get(ids.size() - 1));
      assertEquals(Map.of("a", "2"), bank.rows("carts"));

      bank.recover(new Substitutes() {});
      follower.awaitOutput("was dropped.*recovered.*orders can be restored");
      put("orders", "b", "3");
      backup(0, "restore -k orders --as copy --at now");
      assertEquals(Map.of("a", "1", "b", "3"), bank.rows("copy"));
    }
  }

  @Test
  void twoFollowersThatHaveEachBegunAChainContinueTheSameOne() throws IOException {
    backup(0, "create");
    var archive = backups().archive();
    try (var follower = new FollowerProcess(bank, location, "--interval", "100ms")) {
      follower.awaitOutput("orders can be restored");
      Chain own = archive.chains("").get(0);
      String joined = own.feed() + "-0000000000000000";
      FeedBookmark origin = own.state().getOrigin();
      var rival =
          new ChainWriter(
              archive,
              new Chain(
                  joined,
                  List.of(),
                  own.state().toBuilder().setNext(origin).setCompleteMillis(0).build()));
      rival.add(
          ChangesResult.newBuilder()
              .setFeed(FeedPage.newBuilder().setNext(origin).setCompleteMillis(1))
              .build(),
          0);
      rival.flush();

      Await.untilPollingSlowly("the follower has joined", () -> completeMillis(joined) > 1);
      long abandoned = completeMillis(own.name());
      put("orders", "b", "2");
      backup(0, "restore -k orders --as copy --at now");

      assertEquals(Map.of("a", "1", "b", "2"), bank.rows("copy"));
      assertEquals(abandoned, completeMillis(own.name()));
      backup(0, "verify");
    }
  }

  private long completeMillis(String chain) {
    try {
      return backups().archive().chain(chain).orElseThrow().state().getCompleteMillis();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aLaterFollowerMarksTheChainOfADroppedKeyspace() throws IOException {
    bank.run(0, "keyspace", "create", "carts", "--feed", "1h");
    backup(0, "follow --once");
    await(bank.admin().dropKeyspace("carts"));
    backup(0, "follow --once");

    assertEquals(2, backups().windows().size());
    for (var window : backups().windows()) {
      assertEquals(
          window.keyspace().getName().equals("carts"),
          backups().archive().isDropped(window.chain().name()));
    }
  }

  @Test
  void theLastWriteBeforeADropASwapOrTheEndOfAFeedCanBeRestored() throws Exception {
    bank.close();
    bank = new Bank(root.resolve("three"), 3, Seams.system(), "--http-api=true");
    List<String> names = List.of("other", "dropped", "deleted", "replaced", "unfed");
    names.forEach(name -> bank.run(0, "keyspace", "create", name, "--feed", "1h"));
    String admin = bank.cluster().node("n2").orElseThrow().getAdminAddress();
    var delete =
        HttpRequest.newBuilder(
                URI.create("http://" + admin + "/v1/keyspaces/deleted?confirm=deleted"))
            .DELETE()
            .build();
    Map<String, Runnable> accidents =
        Map.of(
            "dropped", () -> bank.run(0, "keyspace", "drop", "dropped", "--yes"),
            "deleted",
                () ->
                    assertEquals(
                        200,
                        await(
                                HttpClient.newHttpClient()
                                    .sendAsync(delete, BodyHandlers.discarding()))
                            .statusCode()),
            "replaced", () -> backup(0, "restore -k replaced --replace " + backups().ids().get(0)),
            "unfed", () -> bank.run(0, "keyspace", "alter", "unfed", "--feed", "off"));
    try (var follower = new FollowerProcess(bank, location, "--interval", "1h")) {
      names.forEach(name -> follower.awaitOutput(name + " can be restored"));
      for (String name : names.subList(1, names.size())) {
        put(name, "last", name);
        put("other", "last", name);
        String time = now();

        Objects.requireNonNull(accidents.get(name)).run();

        backup(
            0,
            "restore --patience 1s -k %1$s --as %1$s-a -k other --as %1$s-b --at %2$s"
                .formatted(name, time));
        assertEquals(Map.of("last", name), bank.rows(name + "-a"));
        assertEquals(Map.of("last", name), bank.rows(name + "-b"));
      }
    }
  }

  @Test
  void aClockResetThatNoFollowerSawEndsTheWindowEvenAfterAMerge() {
    backup(0, "follow --once");
    String before = now();
    clockErrorMillis = 30_000;
    put("orders", "cause", "1");
    clockErrorMillis = 0;
    bank.run(0, "admin", "clock", "--reset");
    put("orders", "effect", "1");
    String between = now();
    bank.run(0, "admin", "shard", "merge", "0", "1");
    backup(0, "follow --once");

    assertContains("is ambiguous", backup(2, "restore -k orders --as torn --at " + between));
    backup(0, "restore -k orders --as early --at " + before);
    assertEquals(Map.of("a", "1"), bank.rows("early"));
    backup(0, "restore -k orders --as late --at latest");
    assertEquals(bank.rows("orders"), bank.rows("late"));
  }

  @Test
  void failedBackupsOfAFollowerDoNotAccumulate() throws IOException {
    backup(0, "create");
    var complete = backups().readable().get(0);
    for (String id : List.of("20200101T000000Z", "20200102T000000Z")) {
      backups().write(complete.toBuilder().setId(id).clearEnded().build());
    }
    bank.run(0, "keyspace", "create", "carts", "--feed", "1h");
    assertContains("no member", backup(5, "follow --once --without unknown"));
    assertEquals(List.of("20200102T000000Z", complete.getId()), backups().ids());
  }

  @Test
  void aFollowerTakesABaseWhileANodeIsDown() throws IOException {
    bank.close();
    bank = new Bank(root.resolve("three"), 3, Seams.system());
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    bank.stop("n2");

    put("orders", "a", "1");

    assertContains("orders can be restored", backup(0, "follow --once"));
    assertContains("\"state\":\"without n2\",\"kind\":\"base\"", backup(0, "list --json"));
    backup(0, "restore -k orders --as copy --at latest");
    assertEquals(Map.of("a", "1"), bank.rows("copy"));
    assertContains("--without n2", backup(5, "create"));
  }

  private void assertEmptyFeed(String keyspace, Duration retention) {
    FeedSettings settings = bank.cluster().keyspace(keyspace).orElseThrow().getFeed();
    assertEquals(retention.toMillis(), settings.getRetentionMillis());
    Feed feed = bank.client().keyspaceAsync(keyspace).feed();
    for (FeedBookmark part :
        await(feed.divide(FeedBookmarks.oldest(settings.getId(), SliceRanges.ALL)))) {
      var read = ReadChanges.newBuilder().setFeed(FeedRead.newBuilder().setFrom(part));
      assertEquals(0, await(feed.read(read.build())).getChangesCount());
    }
  }

  /** Returns a time between all earlier and all later writes. */
  private static String now() {
    long millis = System.currentTimeMillis();
    Await.until("the clock advances", () -> System.currentTimeMillis() > millis);
    return Instant.ofEpochMilli(millis).toString();
  }

  private BackupRepository backups() {
    return BackupRepository.open(new DirectoryStorage(location));
  }

  private void put(String keyspace, String key, String value) {
    bank.put(keyspace, key, bytes(value));
  }

  private String backup(int exit, String command) {
    List<String> words = new ArrayList<>(List.of(("backup " + command).split(" ", -1)));
    words.add(2, location.toString());
    String[] all = words.toArray(String[]::new);
    return Set.of("list", "verify", "remove").contains(all[1])
        ? Bank.kv(exit, all)
        : bank.run(exit, all);
  }

  private static void assertContains(String expected, String output) {
    assertTrue(output.contains(expected), output);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
