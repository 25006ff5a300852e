package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.ScanRange;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.StartPosition;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerState;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores of named consumers, whose effects must list each key's changes exactly once. */
@Tag("slow")
@Timeout(300)
class ConsumerRestoreTest {
  private static final String STORE = "capstan-consumers";
  private static final String ALL = " -k orders -k lists -k " + STORE;

  private final Random random = new Random(1);

  /** The changes of each key of {@code orders}. */
  private Map<String, String> history = new TreeMap<>();

  @TempDir private Path root;
  private Bank bank;
  private ListConsumer lister;
  private int writes;

  @BeforeEach
  void start() throws IOException {
    bank = cluster("first", 2);
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    bank.run(0, "keyspace", "create", "lists");
    bank.run(0, "keyspace", "create", STORE, "--hash-tags");
    lister = consumer("lister", STORE).create(KeyRanges.ALL, StartPosition.NOW);
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void consumersContinueFromABackupAndFromTheBackupOfItsRestore() throws IOException {
    bank.run(0, "keyspace", "create", "own", "--hash-tags", "--max-value-bytes", "64KiB");
    ListConsumer prefixed =
        consumer("prefixed", "own")
            .create(KeyRanges.prefix(ByteString.copyFromUtf8("k1")), StartPosition.NOW);
    write(40);
    lister.handle(25);
    bank.split(0);
    bank.awaitShards(3);
    put("k1", "x".repeat(1 << 20));
    write(40);
    backup("b1", "create");
    Map<String, String> atBackup = new TreeMap<>(history);
    write(10);
    assertEquals(history, lister.catchUp());

    assertContains(
        "consumer \"lister\" of \"orders\" continues with 56 unhandled changes",
        backup("b1", "restore --replace --plan"));
    assertEquals(history, lister.catchUp());
    assertFalse(backup("b1", "restore --replace").contains("warning"));
    history = atBackup;
    write(10);
    lister.handle(20);
    prefixed.handle(3);
    backup("b2", "create");
    assertEquals(history, lister.catchUp());

    replaceCluster("second", 5);
    // The feed that an application has created records the restore's own puts.
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    assertContains("\"prefixed\" of \"orders\" in \"own\" continues", backup("b2", "restore"));
    write(10);
    assertEquals(history, lister.catchUp());
    history.keySet().removeIf(key -> !key.startsWith("k1"));
    assertEquals(history, prefixed.in(bank).catchUp());
  }

  @Test
  void consumersContinueFromATime() {
    bank.run(0, "keyspace", "alter", "lists", "--feed", "1h");
    bank.run(0, "keyspace", "alter", STORE, "--feed", "1h");
    ListConsumer active = consumer("active", STORE).create(KeyRanges.ALL, StartPosition.NOW);
    write(30);
    lister.handle(10);
    backup("b", "follow --once");
    write(30);
    active.handle(45);
    bank.split(1);
    bank.awaitShards(3);
    write(30);
    Instant time = Instant.now();
    Await.until("the time has passed", () -> Instant.now().isAfter(time.plusMillis(2)));
    Map<String, String> atTime = new TreeMap<>(history);
    write(10);
    active.catchUp();
    backup("b", "follow --once");

    String output = backup("b", "restore --replace --at " + time + ALL);
    assertContains("\"lister\" of \"orders\" continues with 80 unhandled changes", output);
    assertContains("\"active\" of \"orders\" continues with 45 unhandled changes", output);
    history = atTime;
    write(10);
    assertEquals(history, lister.catchUp());
    assertEquals(history, active.catchUp());
  }

  @Test
  void aSourceMayBeNewerThanTheBookmarksButEffectsMayNot() throws IOException {
    write(20);
    lister.handle(5);
    backup("b", "follow --once");
    write(20);
    lister.handle(20);
    backup("b", "follow --once");
    replaceCluster("second", 1);
    backup("b", "restore --at latest");
    assertEquals(history, lister.catchUp());

    bank.run(0, "keyspace", "alter", "lists", "--feed", "1h");
    backup("c", "follow --once");
    write(5);
    lister.catchUp();
    backup("c", "follow --once");
    replaceCluster("third", 1);
    assertNeedsReset("return to different times", backup("c", "restore --at latest"));
  }

  @Test
  void anInitialScanContinuesAtItsKey() {
    for (int i = 10; i < 40; i++) {
      put("k" + i, "old");
    }
    ListConsumer scanner = consumer("scanner", STORE).create(KeyRanges.ALL, StartPosition.SCAN);
    scanner.handle(5);
    Map<String, String> scanned = bank.rows("lists");
    assertEquals(5, scanned.size());
    List.copyOf(history.keySet()).forEach(key -> put(key, "new"));
    backup("b", "create");

    backup("b", "restore --replace");
    history.replaceAll((key, list) -> scanned.containsKey("scanner/" + key) ? list : "new ");
    assertEquals(history, scanner.catchUp());
  }

  @Test
  void aRowThatExpiresAfterTheBackupHasOneExpiry() {
    var orders = bank.client().keyspace("orders");
    orders.put(bytes("before"), bytes("1"), Duration.ofMillis(1));
    orders.put(bytes("lasting"), bytes("1"), Duration.ofHours(1));
    for (int seconds = 1; seconds <= 6; seconds++) {
      orders.put(bytes("s" + seconds), bytes("1"), Duration.ofSeconds(seconds));
      history.put("s" + seconds, "1 expired ");
    }
    backup("b", "create");
    Await.untilPollingSlowly("some rows expire", () -> !orders.exists(bytes("s3")).value());
    backup("b", "restore --replace");

    Await.untilPollingSlowly("all expire", () -> bank.rows("orders").size() == 1);
    history.putAll(Map.of("before", "1 expired ", "lasting", "1 "));
    assertEquals(history, lister.catchUp());
  }

  @Test
  void aRestoreKeepsTheOptionOfPreviousValuesAndThoseOfUnhandledChanges() throws IOException {
    bank.run(0, "keyspace", "alter", "orders", "--feed-previous");
    put("large", "x".repeat(1 << 20));
    put("large", "y".repeat(1 << 20));
    bank.split(0);
    bank.awaitShards(3);
    bank.client().keyspace("orders").put(bytes("brief"), bytes("1"), Duration.ofSeconds(2));
    backup("b", "create");
    Await.untilPollingSlowly("the row expires", () -> bank.rows("orders").size() == 1);
    replaceCluster("second", 1);
    backup("b", "restore");

    assertTrue(bank.cluster().keyspace("orders").orElseThrow().getFeed().getPrevious());
    ConsumerState state = lister.rows().read(lister.id()).orElseThrow();
    var feed = new ConsumerFeed(bank.client(), lister.rows(), lister.id(), state.record(), true);
    List<Integer> sizes = new ArrayList<>();
    for (FeedBookmark at = state.bookmark(); Backlog.isIn(at); at = feed.backlogPage(at).next()) {
      for (Change change : feed.backlogPage(at).changes()) {
        assertTrue(change.getBeforeKnown());
        sizes.add(change.getBefore().getValue().size());
      }
    }
    assertEquals(List.of(0, 0, 1, 1 << 20), sizes.stream().sorted().toList());
    history.put("brief", "1 expired ");
    put("large", "z");
    assertEquals(history, lister.catchUp());
  }

  @Test
  void ingestedKeyspacesAndCopiesKeepTheirConsumers() {
    for (int i = 0; i < 18; i++) {
      byte[] value = new byte[1 << 20];
      random.nextBytes(value);
      bank.put("strong", "large" + i, value);
    }
    write(20);
    lister.handle(5);
    backup("b", "create");

    backup("b", "restore -k orders --as o -k lists --as l -k " + STORE + " --as s");
    assertEquals(history, new ListConsumer(bank, "o", "lister", "s", "l").catchUp());
    assertFalse(backup("b", "restore --replace").contains("row by row"));
    write(5);
    assertEquals(history, lister.catchUp());
  }

  @Test
  void overwriteResumesARestoreButCannotRollBack() {
    write(20);
    lister.handle(5);
    backup("b", "create");
    // An interrupted restore has put the bookmarks, and some of the source's rows.
    bank.client().keyspace("orders").deleteRange(ScanRange.prefix(bytes("k1")));
    backup("b", "restore --overwrite");
    assertEquals(history, lister.catchUp());

    put("later", "1");
    assertNeedsReset("has rows that the backup lacks", backup("b", "restore --overwrite"));
  }

  @Test
  void aPartialRestoreNamesTheConsumerAndSkipsNothing() {
    lister.rows().addEffectKeyspace(lister.id(), "lists");
    write(20);
    lister.handle(5);
    backup("b", "create");
    write(5);
    lister.catchUp();

    assertContains("is not affected", backup("b", "restore -k orders --as copy"));
    assertContains("does not repeat the effects", backup("b", "restore --replace -k lists"));
    assertNeedsReset("add: -k lists", backup("b", "restore --replace -k " + STORE));
    assertContains("live keyspace", backup("b", "restore --replace -k lists -k " + STORE));
    assertEquals(history, lister.catchUp());

    assertNeedsReset("add: -k " + STORE, backup("b", "restore --replace -k orders"));
    assertNeedsReset("add: -k orders", backup("b", "restore --replace -k lists -k " + STORE));
    consumer("late", STORE).create(KeyRanges.ALL, StartPosition.NOW);
    assertContains("\"late\" of \"orders\" is deleted", backup("b", "restore --replace" + ALL));
  }

  @Test
  void effectsThatBeganAfterTheBackupAreNotRepeated() {
    write(5);
    backup("b", "create");
    lister.rows().addEffectKeyspace(lister.id(), "lists");
    lister.catchUp();

    assertNeedsReset("add: -k lists", backup("b", "restore --replace -k orders -k " + STORE));
  }

  @Test
  void aConsumerThatHadFallenBehindNeedsAReset() {
    bank.run(0, "keyspace", "alter", "orders", "--feed-bytes", "1KiB");
    write(60);
    backup("b", "create");
    assertNeedsReset("had missed changes", backup("b", "restore --replace"));
  }

  private void assertNeedsReset(String reason, String output) {
    assertContains("consumer \"lister\" of \"orders\" will fail", output);
    assertContains(reason, output);
    assertContains(bank.suggested("consumer reset", "lister -k orders"), output);
    assertEquals(
        Failure.REVISION_COMPACTED,
        assertThrows(CapstanException.class, lister::catchUp).failure());
  }

  private void replaceCluster(String name, int shards) throws IOException {
    bank.close();
    bank = cluster(name, shards);
    lister = lister.in(bank);
  }

  private Bank cluster(String name, int shards) throws IOException {
    return new Bank(root.resolve(name), 1, Seams.system(), "--strong-shards=" + shards);
  }

  private ListConsumer consumer(String name, String store) {
    return new ListConsumer(bank, "orders", name, store, "lists");
  }

  /** Makes changes that create, overwrite and delete a few rows. */
  private void write(int changes) {
    for (int i = 0; i < changes; i++) {
      String key = "k" + random.nextInt(20);
      if (random.nextInt(4) == 0 && !history.getOrDefault(key, "deleted ").endsWith("deleted ")) {
        bank.client().keyspace("orders").delete(bytes(key));
        history.merge(key, "deleted ", String::concat);
      } else {
        put(key, String.valueOf(writes++));
      }
    }
  }

  private void put(String key, String value) {
    bank.put("orders", key, bytes(value));
    history.merge(key, ListConsumer.text(value), String::concat);
  }

  private String backup(String directory, String command) {
    List<String> words = List.of(command.split(" "));
    return bank.run(
        0,
        Stream.concat(
                Stream.of("backup", words.get(0), root.resolve(directory).toString()),
                words.stream().skip(1))
            .toArray(String[]::new));
  }

  private static void assertContains(String part, String output) {
    assertTrue(output.contains(part), output);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
