package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.client.CapstanClient;
import io.capstan.client.ScanRange;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FullDisk;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests of restores that ingest files, from one node with two shards to three nodes with three. */
@Tag("slow")
@Timeout(600)
class FileRestoreTest {
  private static final List<String> PLAIN = List.of("strong", "eventual", "pinned", "tagged");
  private static final byte[] KEY = bytes("large0");
  private static final Map<String, Map<String, String>> SAVED = new HashMap<>();

  @TempDir private static Path source;
  @TempDir private Path root;
  private Bank cluster;
  private CapstanClient client;

  @BeforeAll
  static void backUp() throws IOException {
    try (Bank old = new Bank(source, 1, Seams.system(), "--strong-shards=2");
        CapstanClient writer = connect(old, Bank.TIMEOUT)) {
      await(
          writer
              .admin()
              .createPinnedKeyspace("pinned", true, KeyspaceOptions.getDefaultInstance()));
      TargetKeyspaces.make(
          writer,
          Keyspace.newBuilder().setMode(Mode.MODE_EVENTUAL).setHashTags(true).build(),
          "tagged");
      for (String name : PLAIN) {
        fill(writer, name, PLAIN.indexOf(name) < 2 ? 18 : 1);
        SAVED.put(name, rows(writer, name));
      }
      await(writer.admin().createSiblingsKeyspace("crdts", KeyspaceOptions.getDefaultInstance()));
      var crdts = writer.keyspaceAsync("crdts");
      await(new AsyncCounters(crdts).add(KEY, 5));
      await(new AsyncCounters(crdts).add(KEY, 7, bytes("request")));
      for (String element : List.of("z", "a", "m")) {
        await(new AsyncSets(crdts).add(KEY, bytes(element)));
      }
      await(new AsyncSets(crdts).remove(KEY, bytes("m")));
      var siblings = new AsyncSiblings(crdts);
      var nothing = await(siblings.get(KEY)).seen();
      await(siblings.put(KEY, random(1, 40_000), Duration.ZERO, nothing));
      await(siblings.put(KEY, random(2, 40_000), Duration.ZERO, nothing));
      old.run(0, "keyspace", "alter", "tagged", "--conflict-journal", "1000");
      old.backUp("backups");
    }
  }

  private static void fill(CapstanClient writer, String name, int largeRows) {
    for (int i = 0; i < largeRows; i++) {
      writer.keyspace(name).put(bytes("large" + i), random(i, 1 << 20));
    }
    for (int i = 0; i < 20; i++) {
      writer
          .keyspace(name)
          .put(bytes("{tag" + i % 3 + "}" + i), random(i, 10), Duration.ofHours(1));
    }
    writer.keyspace(name).delete(bytes("{tag0}0"));
  }

  @BeforeEach
  void start() throws IOException {
    cluster = new Bank(root, 3, Seams.system(), "--strong-shards=3");
    client = connect(cluster, Bank.TIMEOUT);
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void allKindsOfRowsAreRestoredWhileANodeIsDown() throws IOException {
    assertEquals(Map.of(), rows(client, "strong"));
    cluster.stop("n2");
    String output = restore();
    assertTrue(output.contains("have not reached n2"), output);
    awaitNoFiles(); // The node can now catch up only with a snapshot.
    cluster.restart("n2");
    awaitAgreement();
    PLAIN.forEach(name -> assertEquals(SAVED.get(name), rows(client, name), name));
    assertTrue(cluster.cluster().keyspace("pinned").orElseThrow().getPinned());
    var crdts = client.keyspaceAsync("crdts");
    await(new AsyncCounters(crdts).add(KEY, 7, bytes("request")));
    assertEquals(12, await(new AsyncCounters(crdts).get(KEY)).value());
    assertEquals(2, await(new AsyncSets(crdts).get(KEY)).value().size());
    assertEquals(2, await(new AsyncSiblings(crdts).get(KEY)).values().size());

    byte[] before = client.keyspace("strong").put(KEY, KEY).value().version();
    restore("-k", "strong", "--replace");
    assertEquals(SAVED.get("strong"), rows(client, "strong"));
    assertTrue(
        Arrays.compareUnsigned(
                before, client.keyspace("strong").get(KEY).value().orElseThrow().version())
            < 0);
    restore("-k", "eventual", "--as", "copy");
    assertEquals(SAVED.get("eventual"), rows(client, "copy"));
  }

  @Test
  void anInterruptedRestoreKeepsItsKeyspacesClosedAndLosesNoWrite() throws IOException {
    List<String> names = List.of("strong", "eventual");
    assertEquals(Map.of(), rows(client, "eventual"));
    try (OpenBackup backup = open(source.resolve("backups"));
        FileRestore files = files(backup)) {
      for (String name : names) {
        client.keyspace(name).put(KEY, KEY);
        files.begin(keyspace(backup, name), TargetKeyspaces.require(client, name));
      }
      cluster.stop("n2");
      assertEquals(37, files.fill("strong").rows());
    }
    cluster.restart("n2");
    awaitAgreement(); // The node has fetched the files from the leaders.
    assertTrue(Files.exists(root.resolve("n2/loads")));
    assertClosed(names);

    String output = restore("-k", "strong", "-k", "eventual");
    assertTrue(
        output.contains("resuming the restore of strong") && output.contains("strong: 37 rows"),
        output);
    for (String name : names) {
      assertArrayEquals(KEY, client.keyspace(name).get(KEY).value().orElseThrow().bytes());
      assertEquals(37, rows(client, name).size());
    }
    awaitNoFiles();
    cluster.split(0);
    cluster.awaitShards(4);
    assertEquals(37, rows(client, "strong").size());
  }

  @Test
  void aKeyspaceThatApplicationsMayUseStaysOpen() {
    String foreign = source.resolve("backups").toString();
    String own = root.resolve("own").toString();
    assertTrue(
        cluster
            .run(0, "backup", "restore", foreign, "-k", "strong", "--overwrite")
            .contains("stays open"));
    cluster.backUp("own");
    await(client.admin().dropKeyspace("strong"));
    assertTrue(cluster.run(0, "backup", "restore", own, "-k", "strong").contains("stays open"));
    assertFalse(
        cluster
            .run(0, "backup", "restore", own, "-k", "strong", "--as", "copy")
            .contains("row by row"));
  }

  @Test
  void aReplicaThatMissedARestoreFromBeforeTheGcCutoffIsRepaired() throws IOException {
    stop();
    cluster =
        new Bank(
            root.resolve("gc"),
            3,
            Seams.system(),
            "--eventual-purge-after=1s",
            "--timeout-request-max=10s",
            "--eventual-clock-skew-max=500ms",
            "--eventual-purge-start-delay=0s");
    client = connect(cluster, Bank.TIMEOUT);
    try (OpenBackup backup = open(source.resolve("backups"));
        FileRestore files = files(backup)) {
      long deletedMillis = Clocks.system().millis();
      client.keyspace("eventual").delete(bytes("garbage"));
      Await.untilPollingSlowly("a GC round is decided", cluster::hasPurgedRows);
      files.begin(keyspace(backup, "eventual"), TargetKeyspaces.require(client, "eventual"));
      Keyspace closed = cluster.cluster().keyspace("eventual").orElseThrow();
      assertTrue(
          closed.getLoad().getStartMillis() >= deletedMillis, "the stamp follows the cutoff");
      cluster.stop("n2");
      assertEquals(37, files.fill("eventual").rows());
      files.finish();
    }
    client.keyspace("eventual").delete(KEY);
    cluster.stop("n1");
    cluster.restart("n2");
    Map<String, String> expected = new TreeMap<>(SAVED.get("eventual"));
    expected.remove(new String(KEY, UTF_8));
    for (String key : expected.keySet()) {
      assertTrue(client.keyspace("eventual").get(bytes(key)).value().isPresent(), key);
    }
    cluster.restart("n1");
    awaitAgreement();
    assertEquals(expected, rows(client, "eventual"));
  }

  @Test
  void aReplacedKeyspaceKeepsItsTagsAndJournalAndCanBeWatched() {
    restore("-k", "tagged", "-k", "eventual");
    client.keyspace("tagged").put(bytes("{tag1}later"), KEY);
    restore("-k", "tagged", "-k", "eventual", "--replace");
    assertEquals(SAVED.get("tagged"), rows(client, "tagged"));
    assertTrue(cluster.cluster().keyspace("tagged").orElseThrow().getHashTags());

    byte[] key = bytes("{tag1}1");
    ExecutorService thread = Threads.fixed("watch", 1);
    try {
      var watch =
          CompletableFuture.supplyAsync(
              () -> cluster.run(0, "watch", "-k", "tagged", "{tag1}1", "--limit", "1"), thread);
      Await.untilPollingSlowly(
          "the watch reports a write",
          () -> {
            cluster.run(0, "put", "-k", "tagged", "{tag1}1", "changed");
            return watch.isDone();
          });
      assertTrue(watch.join().contains("changed"));
    } finally {
      thread.shutdownNow();
    }
    assertTrue(
        await(client.conflicts("tagged").list(key, 0, 0)).conflicts().stream()
            .anyMatch(conflict ->
                Arrays.equals(random(1, 10), conflict.getLost().getValue().toByteArray())));
  }

  @Test
  void aFollowerBelowItsDiskReserveKeepsFollowing() throws IOException {
    assertEquals(Map.of(), rows(client, "strong"));
    try (OpenBackup backup = open(source.resolve("backups"));
        FileRestore files = files(backup)) {
      files.begin(keyspace(backup, "strong"), TargetKeyspaces.require(client, "strong"));
      cluster.stop("n2");
      assertEquals(37, files.fill("strong").rows());
    }
    FullDisk disk = new FullDisk();
    disk.leave(20);
    cluster.restart("n2", Seams.system().withFiles(disk));
    awaitAgreement();
  }

  @Test
  void aNewReplicaReceivesRowsWhoseFilesAreGone() {
    setReplication(1);
    restore("-k", "strong");
    awaitNoFiles();
    setReplication(3);
    awaitAgreement();
    assertEquals(SAVED.get("strong"), rows(client, "strong"));
  }

  @Test
  void aScheduledBackupNeitherRemovesNorHidesTheSourceOfAnInterruptedRestore() throws IOException {
    String location = root.resolve("own").toString();
    client.keyspace("strong").put(KEY, KEY);
    cluster.backUp("own");
    await(client.admin().dropKeyspace("strong"));
    String id = beginRestore(Path.of(location));
    Await.until(
        "a backup gets another ID", () -> !BackupIds.of(Clocks.system().instant()).equals(id));
    cluster.run(0, "backup", "create", location, "--keep", "1");
    assertAll(
        () ->
            assertTrue(
                cluster.run(0, "keyspace", "list").contains(id), "the list names the source"),
        () -> assertTrue(cluster.run(2, "backup", "restore", location, "--overwrite").contains(id)),
        () ->
            assertTrue(
                cluster.run(0, "backup", "restore", location, id).contains("strong: 1 rows")));
  }

  @Test
  void aRepeatedReplacementExceedsTheVersionsIssuedSinceItsFirstAttempt() throws IOException {
    String staging = TargetKeyspaces.temporaryName("strong");
    try (OpenBackup backup = open(source.resolve("backups"));
        FileRestore files = files(backup)) {
      TargetKeyspaces.make(client, keyspace(backup, "strong"), staging);
      files.begin(keyspace(backup, "strong"), TargetKeyspaces.require(client, staging));
      assertEquals(37, files.fill(staging).rows());
    }
    byte[] issued = client.keyspace("strong").put(KEY, KEY).value().version();
    restore("-k", "strong", "--replace");
    byte[] restored = client.keyspace("strong").get(KEY).value().orElseThrow().version();
    assertTrue(Arrays.compareUnsigned(issued, restored) < 0);
  }

  @Test
  void aRestoreOutlastsAnOutageBeyondTheRequestTimeout() {
    replaceWithOutageAfter("restoring strong as");
    assertEquals(SAVED.get("strong"), rows(client, "strong"));
  }

  @Test
  void anOutageLeavesNoRowsOfAnEarlierAttemptInAReplacement() {
    String staging = TargetKeyspaces.temporaryName("strong");
    TargetKeyspaces.make(client, cluster.cluster().keyspace("strong").orElseThrow(), staging);
    client.keyspace(staging).put(bytes("leftover"), KEY);
    replaceWithOutageAfter("initial shard count");
    assertEquals(SAVED.get("strong"), rows(client, "strong"));
  }

  @Test
  void aConcurrentReplacementAddsNoRows() {
    String rival = TargetKeyspaces.temporaryName("strong");
    var output =
        new ByteArrayOutputStream() {
          private boolean hasRival;

          @Override
          public synchronized void flush() {
            if (!hasRival && toString(UTF_8).contains("restoring strong as")) {
              hasRival = true;
              TargetKeyspaces.make(
                  client, cluster.cluster().keyspace("strong").orElseThrow(), rival);
              client.keyspace(rival).put(bytes("rival"), KEY);
            }
          }
        };
    assertEquals(
        0, replaceFromBackup(Bank.terminal(output), "strong"), () -> output.toString(UTF_8));
    assertEquals(SAVED.get("strong"), rows(client, "strong"));

    restore("-k", "strong", "--replace");
    assertEquals(-1, cluster.run(0, "keyspace", "list").indexOf("restoring-"));
  }

  @Test
  void progressNamesTheTargetKeyspace() {
    var output = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(output),
            new PrintStream(output, true, UTF_8),
            new Terminal.Interactive(true, true, true),
            Map.of());
    assertEquals(0, replaceFromBackup(terminal, "one"), () -> output.toString(UTF_8));
    assertTrue(output.toString(UTF_8).contains("%  restoring one,"), output.toString(UTF_8));
  }

  /** Replaces "strong". Two nodes are down from a message until the command reports a failure. */
  private void replaceWithOutageAfter(String message) {
    var output = new Outage(message);
    int exit = replaceFromBackup(Bank.terminal(output), "strong");
    assertEquals(0, exit, output.toString(UTF_8));
    assertTrue(output.hasEnded, output.toString(UTF_8));
    awaitAgreement();
    client.close();
    client = connect(cluster, Bank.TIMEOUT);
  }

  private int replaceFromBackup(Terminal terminal, String target) {
    return Kv.run(
        terminal,
        "backup",
        "restore",
        source.resolve("backups").toString(),
        "--keyspace=strong",
        "--as=" + target,
        "--replace",
        "--patience=3m",
        "--server=" + String.join(",", cluster.addresses));
  }

  /** A command's output, which stops and restarts nodes on the command's thread. */
  private final class Outage extends ByteArrayOutputStream {
    private final String trigger;
    private boolean hasBegun;
    private volatile boolean hasEnded;

    Outage(String trigger) {
      this.trigger = trigger;
    }

    @Override
    public synchronized void flush() throws IOException {
      String text = toString(UTF_8);
      int start = text.indexOf(trigger);
      if (start < 0 || hasEnded) {
        return;
      }
      String since = text.substring(start);
      if (!hasBegun) {
        hasBegun = true;
        cluster.stop("n1");
        cluster.stop("n2");
      } else if (since.contains("retrying") || since.contains("may be left")) {
        hasEnded = true;
        cluster.restart("n1");
        cluster.restart("n2");
      }
    }
  }

  /** Creates and closes the keyspace "strong", and returns the ID of its backup. */
  private String beginRestore(Path location) throws IOException {
    try (OpenBackup backup = open(location);
        FileRestore files = files(backup)) {
      TargetKeyspaces.make(client, keyspace(backup, "strong"), "strong");
      files.begin(keyspace(backup, "strong"), TargetKeyspaces.require(client, "strong"));
      return backup.manifest().getId();
    }
  }

  private void setReplication(int replicas) {
    cluster.run(0, "admin", "replication", String.valueOf(replicas), "--yes");
  }

  private void assertClosed(List<String> names) {
    try (CapstanClient impatient = connect(cluster, Duration.ofSeconds(2))) {
      for (String name : names) {
        Await.until(
            "a write is refused",
            () ->
                String.valueOf(
                        Await.failure(impatient.keyspaceAsync(name).put(bytes("refused"), KEY))
                            .getMessage())
                    .contains("is being restored"));
      }
    }
    assertTrue(
        assertThrows(CapstanException.class, () -> cluster.split(0))
            .error()
            .getMessage()
            .contains("is being restored"));
    assertTrue(cluster.run(0, "status").contains(cluster.suggested("keyspace drop", "strong")));
    assertTrue(cluster.backUp("partial").contains("this backup omits it"));
  }

  private void awaitAgreement() {
    var output = new ByteArrayOutputStream();
    try {
      Await.untilPollingSlowly(
          "the replicas agree",
          () -> {
            output.reset();
            return Kv.run(
                    Bank.terminal(output),
                    "admin",
                    "digest",
                    "--server",
                    cluster.addresses.get(0),
                    "--timeout",
                    "30s")
                == 0;
          });
    } catch (AssertionError timeout) {
      throw new AssertionError(output.toString(UTF_8), timeout);
    }
  }

  private void awaitNoFiles() {
    Await.until(
        "the nodes have deleted the files",
        () ->
            Stream.of("n0", "n1", "n2")
                .map(node -> root.resolve(node + "/loads").toFile().list())
                .allMatch(names -> names == null || names.length == 0));
  }

  private OpenBackup open(Path location) throws IOException {
    var storage = new DirectoryStorage(location);
    return new OpenBackup(storage, BackupRepository.open(storage).readable().get(0), root);
  }

  private FileRestore files(OpenBackup backup) {
    long aSecondAgo = Ticker.system().nanos() - 1_000_000_000;
    return new FileRestore(
        new LoadCalls(client.admin(), Bank.TIMEOUT, () -> false),
        any -> backup,
        root,
        Bank.terminal(OutputStream.nullOutputStream()),
        aSecondAgo);
  }

  private static Keyspace keyspace(OpenBackup backup, String name) {
    return new ClusterView(backup.manifest().getCluster()).keyspace(name).orElseThrow();
  }

  private String restore(String... flags) {
    String output =
        cluster.run(
            0,
            Stream.concat(
                    Stream.of("backup", "restore", source.resolve("backups").toString()),
                    Stream.of(flags))
                .toArray(String[]::new));
    assertFalse(output.contains("row by row"), output);
    if (!output.contains("have not reached")) {
      awaitAgreement(); // A new session may read from any replica.
    }
    client.close();
    client = connect(cluster, Bank.TIMEOUT);
    return output;
  }

  /** Returns the hash of each row's value, and its expiry. */
  private static Map<String, String> rows(CapstanClient reader, String name) {
    Map<String, String> rows = new TreeMap<>();
    reader
        .keyspace(name)
        .scan(ScanRange.all())
        .forEachRemaining(row ->
            rows.put(
                new String(row.key(), UTF_8),
                Arrays.hashCode(row.value()) + " " + row.expiresAt()));
    return rows;
  }

  private static CapstanClient connect(Bank nodes, Duration deadline) {
    return CapstanClient.builder().seeds(nodes.addresses).deadline(deadline).build();
  }

  private static byte[] random(int seed, int size) {
    byte[] value = new byte[size];
    new Random(seed).nextBytes(value);
    return value;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
