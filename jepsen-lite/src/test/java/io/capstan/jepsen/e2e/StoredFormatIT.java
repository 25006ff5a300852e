package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.StoredRows.bytes;
import static io.capstan.jepsen.e2e.StoredRows.text;
import static io.capstan.jepsen.e2e.StoredRows.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.session.SessionToken;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Mode;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Starts this build's nodes on the files that each release stored, one cluster per release. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class StoredFormatIT {
  /** The key that was written to {@code strong} and {@code eventual} while n3 was down. */
  private static final String MISSED = "while-n3-was-away";

  /** Enough rows to far exceed the threshold at which nodes try to purge their logs. */
  private static final int LARGE_ROWS = 200;

  @RegisterExtension final Lab lab = new Lab();

  /** The gate's only case, so it neither restarts the nodes nor restores a backup. */
  @Test
  void theClusterOfTheLatestReleaseOpensWhole() throws IOException {
    ProcessCluster cluster = StoredRelease4.CLUSTER.unpack(lab);
    CapstanClient client = openRelease4(cluster);

    StoredRelease4.assertFeatures(client);
    if (Instant.now().isBefore(StoredRelease4.FEEDS_END)) {
      StoredRelease4.assertFeed(cluster.addresses().get(0));
    }
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theClusterOfRelease1OpensAndCanBeUpgraded() throws IOException {
    ProcessCluster cluster = StoredRelease1.CLUSTER.unpack(lab);
    cluster.start();
    theSessionContinues(cluster, HexFormat.of().parseHex(StoredRelease1.SESSION));
    CapstanClient client = lab.client(cluster.addresses());
    everyReplicaHas(StoredRelease1.ROWS, cluster, client);

    checkDowngradeIsPossibleThenFinishUpgrade(cluster, client);
    aDeletedRowIsWrittenAgain(client);
    assertEquals(43, client.keyspace("strong").increment(bytes("visits"), 1).value().value());
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theDataOfRelease1SurvivesANodeSwapAndALogPurge() throws IOException {
    ProcessCluster cluster = StoredRelease1.CLUSTER.unpack(lab);
    cluster.start();
    CapstanClient client = lab.client(cluster.addresses());
    Lab.awaitAgreement(client);
    checkDowngradeIsPossibleThenFinishUpgrade(cluster, client);

    replaceFirstNodeAndCheckRows(cluster, client);
    aDeletedRowIsWrittenAgain(client);
    assertEquals(43, client.keyspace("strong").increment(bytes("visits"), 1).value().value());
    purgeLogsAndCheckCrashRecovery(cluster, client.keyspace("strong"));
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theClusterOfRelease2OpensAndItsBackupIsRestored() throws IOException {
    ProcessCluster cluster = StoredRelease2.CLUSTER.unpack(lab);
    Path directory = lab.directory(StoredRelease2.CLUSTER.id());
    cluster.othersThan("n3").forEach(ServerProcess::start);
    cluster.awaitReady();
    CapstanClient client = lab.client(cluster.addresses());
    Lab.AWAIT.until(() -> "the hints for n3 are found", Lab.TIMEOUT, () -> hints(client) > 0);
    cluster.start();
    theSessionContinues(cluster, Files.readAllBytes(directory.resolve(StoredRelease2.SESSION)));
    Lab.AWAIT.until(() -> "the hints are delivered", Lab.TIMEOUT, () -> hints(client) == 0);
    everyReplicaHas(StoredRelease2.ROWS, cluster, client);
    Map<String, Map<String, String>> backedUp = rowsAtTheTimeOfTheBackup(client);

    theFeaturesOfRelease2Work(cluster, client);
    aDeletedRowIsWrittenAgain(client);
    assertEquals(8, client.keyspace("strong").increment(bytes("n"), 1).value().value());
    theBackupIsRestored(cluster, directory.resolve("backup"), StoredRelease2.ROWS, backedUp);
    assertEquals(
        List.of(),
        get(client.admin().users()).stream()
            .flatMap(user -> user.getGrantsList().stream())
            .filter(grant -> !grant.getKeyspace().isEmpty())
            .toList(),
        "the drops have revoked the grants");
    theUpgradeIsFinished(cluster, directory.resolve("backup"), backedUp);
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theClusterOfRelease3OpensAndItsBackupIsRestored() throws IOException {
    ProcessCluster cluster = StoredRelease3.CLUSTER.unpack(lab);
    Path directory = lab.directory(StoredRelease3.CLUSTER.id());
    cluster.start();
    CapstanClient client = lab.client(cluster.addresses());
    theSessionContinues(cluster, Files.readAllBytes(directory.resolve(StoredRelease3.SESSION)));
    StoredRelease3.assertBank(client);
    everyReplicaHas(StoredRelease3.ROWS, cluster, client);
    Map<String, Map<String, String>> backedUp = permanentRows(StoredRelease3.ROWS, client);
    backedUp.values().forEach(keyspace -> keyspace.remove(MISSED));

    Shell kv = new Shell();
    String server = cluster.addresses().get(0);
    assertEquals(
        0, kv.run("admin", "upgrade", "--finish", "--server", server, "--timeout", "1m"), kv::err);
    cluster.killAll();
    cluster.start();
    StoredRelease3.ROWS.forEach(rows -> rows.assertIn(client));
    theFeaturesOfRelease3Work(client);

    theBackupIsRestored(cluster, directory.resolve("backup"), StoredRelease3.ROWS, backedUp);
    CapstanClient restored = lab.client(cluster.addresses());
    StoredRelease3.assertBank(restored);
    StoredRelease3.assertCrdts(restored);
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theClusterOfRelease4OpensAndItsBackupAndArchiveAreRestored() throws Exception {
    ProcessCluster cluster = StoredRelease4.CLUSTER.unpack(lab);
    Path directory = lab.directory(StoredRelease4.CLUSTER.id());
    CapstanClient client = openRelease4(cluster);
    String server = cluster.addresses().get(0);
    Map<String, Map<String, String>> backedUp = permanentRows(StoredRelease4.ROWS, client);
    backedUp.values().forEach(keyspace -> keyspace.remove(MISSED));

    Shell kv = new Shell();
    assertEquals(
        0, kv.run("admin", "upgrade", "--finish", "--server", server, "--timeout", "1m"), kv::err);
    StoredRelease4.assertFeatures(client);
    if (Instant.now().isBefore(StoredRelease4.FEEDS_END)) {
      StoredRelease4.assertFeed(server);
      StoredRelease4.assertConsumerContinues(client, server, directory.resolve("consumer.log"));
    }

    theBackupIsRestored(cluster, directory.resolve("backup"), StoredRelease4.ROWS, backedUp);
    CapstanClient restored = lab.client(cluster.addresses());
    StoredRelease3.assertBank(restored);
    StoredRelease3.assertCrdts(restored);
    assertEquals("100", value(restored.keyspace("totals"), "events"));
    theArchiveOfRelease4IsRestored(cluster, directory.resolve("backup"));
  }

  /** Starts the nodes, checks the session and the rows of every replica, and returns a client. */
  private CapstanClient openRelease4(ProcessCluster cluster) throws IOException {
    cluster.start();
    CapstanClient client = lab.client(cluster.addresses());
    Path session = lab.directory(StoredRelease4.CLUSTER.id()).resolve(StoredRelease4.SESSION);
    theSessionContinues(cluster, Files.readAllBytes(session));
    StoredRelease3.assertBank(client);
    everyReplicaHas(StoredRelease4.ROWS, cluster, client);
    return client;
  }

  private void theArchiveOfRelease4IsRestored(ProcessCluster cluster, Path backup) {
    Shell kv = new Shell();
    Object[] restore = {
      "backup",
      "restore",
      backup,
      "-k=bank",
      "--as=then",
      "--at=" + StoredRelease4.ARCHIVED_TIME,
      "--server=" + cluster.addresses().get(0),
      "--timeout=5m"
    };
    assertEquals(0, kv.run(restore), () -> kv.out() + kv.err());
    assertEquals(201, keysInShortPages(lab.client(cluster.addresses()).keyspace("then")).size());
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theRegionsOfRelease4OpenAndItsRegionalSessionContinues() throws IOException {
    ProcessCluster cluster = StoredRelease4.REGIONS.unpack(lab);
    Map<String, String> regions = Map.of("n1", "eu", "n2", "us", "n3", "ap");
    regions.forEach((id, region) -> cluster.add(cluster.node(id).plan().with("region", region)));
    cluster.start();
    Path stored = lab.directory(StoredRelease4.REGIONS.id());
    var token =
        SessionToken.parse(Files.readAllBytes(stored.resolve(StoredRelease4.REGIONAL_SESSION)));
    RequestOptions local = RequestOptions.DEFAULT.withQuorum(Quorum.LOCAL_MAJORITY);
    regions.forEach((id, region) -> {
      CapstanClient client =
          lab.client(Lab.clientBuilder().seeds(cluster.addresses()).region(region).session(token));
      assertEquals(region, get(client.cluster()).regionOf(id));
      assertEquals("rope", value(client.keyspace("eventual").with(local), "cart"), region);
    });
    Lab.awaitAgreement(lab.client(cluster.addresses()));
  }

  @Test
  @Tag("slow")
  @Tag("compatibility")
  void theRowsOfRelease3AreIndexedAfterTheUpgradeDespiteAKill() throws IOException {
    ProcessCluster cluster = StoredRelease3.CLUSTER.unpack(lab);
    NodePlan unthrottled = cluster.node("n3").plan();
    cluster.add(unthrottled.with("storage-background-rate", "256KiB"));
    cluster.start();
    CapstanClient client =
        lab.client(Lab.clientBuilder().seeds(cluster.addresses()).deadline(Duration.ofMinutes(1)));
    Lab.awaitAgreement(client);
    Keyspace rows = client.keyspace("eventual").with(RequestOptions.DEFAULT.withQuorum(Quorum.ALL));
    for (int i = 0; i < LARGE_ROWS; i++) { // a minute of indexing for n3
      rows.put(bytes("ballast" + i), new byte[80_000]);
    }
    List<String> scanned = keysInShortPages(rows);
    assertTrue(scanned.size() > LARGE_ROWS);
    assertTrue(cluster.nodes().stream().noneMatch(StoredFormatIT::hasBuiltIndexes));

    get(client.admin().finishUpgrade("n1", List.of()));
    long slicesLeft = awaitIndexProgress(cluster.node("n3"));
    for (int i = 100; i < 200; i++) { // in slices on both sides of the build's position
      rows.put(bytes("zz" + i), bytes("during the build"));
      scanned.add("zz" + i);
    }
    cluster.node("n3").kill();
    cluster.add(unthrottled).start();
    cluster.awaitReady();

    for (ServerProcess node : cluster.nodes()) {
      Lab.AWAIT.until(
          () -> node.id() + " has built its indexes", Lab.TIMEOUT, () -> hasBuiltIndexes(node));
      CapstanClient through =
          lab.client(Lab.clientBuilder().seeds(node.address()).prefer(node.id()));
      assertEquals(scanned, keysInShortPages(ownReplica(through, "eventual")), node.id());
    }
    double built = metric(cluster.node("n3"), "capstan_eventual_index_builds_total");
    assertTrue(
        built <= slicesLeft, built + " slices were indexed, but " + slicesLeft + " were left");
    Lab.awaitAgreement(client);
    StoredRelease3.assertCrdts(client);
  }

  /** Waits until {@code kv status} shows ten indexed slices, and returns the number left. */
  private static long awaitIndexProgress(ServerProcess node) {
    Shell kv = new Shell();
    Matcher line =
        Pattern.compile(node.id() + ": index of EVENTUAL rows: (\\d{2,}) of (\\d+) slices .* left")
            .matcher("");
    Lab.AWAIT.until(
        () -> "kv status shows the build: " + kv.out() + kv.err(),
        Lab.TIMEOUT,
        () -> kv.run("status", "--server", node.address()) == 0 && line.reset(kv.out()).find());
    return Long.parseLong(line.group(2)) - Long.parseLong(line.group(1));
  }

  /** Returns the keys of the permanent rows, in pages that the key index can serve. */
  private static List<String> keysInShortPages(Keyspace rows) {
    List<String> keys = new ArrayList<>();
    rows.scan(ScanRange.all().pageRows(100))
        .forEachRemaining(row -> {
          if (row.expiresAt().isEmpty()) {
            keys.add(text(row.key()));
          }
        });
    return keys;
  }

  private static boolean hasBuiltIndexes(ServerProcess node) {
    return metric(node, "capstan_eventual_index_builds_total") > 0
        && metric(node, "capstan_eventual_unindexed_slices") == 0;
  }

  private static double metric(ServerProcess node, String name) {
    URI page = URI.create("http://127.0.0.1:" + node.plan().ports().admin() + "/metrics");
    try (InputStream metrics = page.toURL().openStream()) {
      return text(metrics.readAllBytes())
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
          .findFirst()
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void theFeaturesOfRelease3Work(CapstanClient client) {
    StoredRelease3.assertLayout(client);
    StoredRelease3.assertBank(client);
    StoredRelease3.assertCrdts(client);
    StoredRelease3.assertUser(client);
    StoredRelease2.assertHistory(client);
    StoredRelease2.assertLock(client);
    StoredRelease2.assertQueue(client);
    StoredRelease2.assertRegisters(client);
  }

  /**
   * Before the upgrade is finished, release 2 can open the directories and newer features are
   * refused.
   */
  private void theUpgradeIsFinished(
      ProcessCluster cluster, Path backup, Map<String, Map<String, String>> expected)
      throws IOException {
    Shell kv = new Shell();
    String server = cluster.addresses().get(0);
    Object[] replace = {
      "backup", "restore", backup, "--replace", "--server", server, "--timeout", "5m"
    };
    Path identity = cluster.node("n1").plan().data().resolve("IDENTITY");
    assertEquals(5, kv.run(replace));
    assertTrue(Files.readString(identity).startsWith("format=1"));

    assertEquals(
        0, kv.run("admin", "upgrade", "--finish", "--server", server, "--timeout", "1m"), kv::err);

    assertTrue(Files.readString(identity).startsWith("format=4"));
    AutomaticGrowthIT.awaitStatus(cluster, "off because an earlier release formed the cluster");
    assertEquals(0, kv.run(replace), kv::err);
    assertEquals(expected, permanentRows(StoredRelease2.ROWS, lab.client(cluster.addresses())));
  }

  private static long hints(CapstanClient client) {
    return Stream.of("n1", "n2")
        .flatMap(node -> get(client.admin().nodeStatus(node)).getHintsList().stream())
        .mapToLong(hints -> hints.getRows())
        .sum();
  }

  /** The session reads its last writes through every node, including n3, which missed them. */
  private void theSessionContinues(ProcessCluster cluster, byte[] storedToken) {
    SessionToken token = SessionToken.parse(storedToken);
    for (ServerProcess node : cluster.nodes()) {
      CapstanClient client =
          lab.client(
              Lab.clientBuilder().seeds(cluster.addresses()).prefer(node.id()).session(token));
      assertEquals("logged", value(client.keyspace("strong"), MISSED), node.id());
      assertEquals("hinted", value(client.keyspace("eventual"), MISSED), node.id());
    }
  }

  private void everyReplicaHas(
      List<StoredRows> stored, ProcessCluster cluster, CapstanClient client) {
    stored.forEach(rows -> rows.assertIn(client));
    Lab.awaitAgreement(client);
    for (ServerProcess node : cluster.nodes()) {
      CapstanClient through =
          lab.client(Lab.clientBuilder().seeds(node.address()).prefer(node.id()));
      for (StoredRows rows : stored) {
        rows.assertIn(ownReplica(through, rows.keyspace()), "on " + node.id());
      }
    }
  }

  /** Returns the keyspace with options that make the preferred node answer from its own rows. */
  private static Keyspace ownReplica(CapstanClient client, String name) {
    RequestOptions own = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL);
    Mode mode = get(client.cluster()).keyspace(name).orElseThrow().getMode();
    return client
        .keyspace(name)
        .with(mode == Mode.MODE_EVENTUAL ? own.withQuorum(Quorum.ONE) : own);
  }

  private static void aDeletedRowIsWrittenAgain(CapstanClient client) {
    for (String name : List.of("strong", "eventual")) {
      Keyspace keyspace = client.keyspace(name);
      assertEquals(Optional.empty(), keyspace.get(bytes("0041")).value(), name);
      keyspace.put(bytes("0041"), bytes("again"));
      assertEquals("again", value(keyspace, "0041"), name);
    }
  }

  private void theFeaturesOfRelease2Work(ProcessCluster cluster, CapstanClient client) {
    StoredRelease2.assertHistory(client);
    StoredRelease2.assertLock(client);
    StoredRelease2.assertQueue(client);
    StoredRelease2.assertCrdts(client);
    StoredRelease2.assertRegisters(client);
    StoredRelease2.assertConflictJournal(client);
    StoredRelease2.assertUser(client);
    ManagedChannel etcd = cluster.channels().open(NodePlan.HOST + ":" + StoredCluster.ETCD_PORT);
    lab.closing(etcd::shutdownNow);
    StoredRelease2.assertEtcdRevisions(etcd);
    StoredRelease2.assertEtcdLease(etcd);
  }

  /** Returns the cluster's verified rows, without the writes that followed the backup. */
  private static Map<String, Map<String, String>> rowsAtTheTimeOfTheBackup(CapstanClient client) {
    Map<String, Map<String, String>> rows = permanentRows(StoredRelease2.ROWS, client);
    rows.values().forEach(keyspace -> keyspace.remove(MISSED));
    Objects.requireNonNull(rows.get("eventual"))
        .put("0042", "0042;LATIN CAPITAL LETTER B;Lu;0;L;;;;;N;;;;0062;");
    return rows;
  }

  /** Drops all keyspaces first, which saves starting another cluster to restore to. */
  private void theBackupIsRestored(
      ProcessCluster cluster,
      Path backup,
      List<StoredRows> keyspaces,
      Map<String, Map<String, String>> expected) {
    CapstanClient admin = lab.client(cluster.addresses());
    List<String> before = keyspaceSettings(admin);
    get(admin.cluster())
        .keyspaces()
        .forEach(each -> get(admin.admin().dropKeyspace(each.getName())));
    Shell kv = new Shell();
    String server = cluster.addresses().get(0);
    int exit = kv.run("backup", "restore", backup, "--server", server, "--timeout", "5m");
    assertEquals(0, exit, () -> kv.out() + kv.err());

    CapstanClient client = lab.client(cluster.addresses());
    Lab.awaitAgreement(client);
    assertEquals(before, keyspaceSettings(client));
    assertEquals(expected, permanentRows(keyspaces, client));
    for (StoredRows stored : keyspaces) {
      Keyspace rows = client.keyspace(stored.keyspace());
      stored.expiring().forEach(row -> row.assertRestoredIn(rows));
    }
    StoredRelease2.assertCrdts(client);
  }

  private static List<String> keyspaceSettings(CapstanClient client) {
    return get(client.admin().latestCluster()).keyspaces().stream()
        .map(StoredFormatIT::settings)
        .sorted()
        .toList();
  }

  /** Omits the numbers that a restore assigns again. */
  private static String settings(io.capstan.v1.Keyspace keyspace) {
    var settings = keyspace.toBuilder().clearIncarnation();
    if (keyspace.hasFeed()) {
      settings.setFeed(
          FeedSettings.newBuilder()
              .setRetentionMillis(keyspace.getFeed().getRetentionMillis())
              .setMaxBytes(keyspace.getFeed().getMaxBytes()));
    }
    return settings.build().toString();
  }

  private static Map<String, Map<String, String>> permanentRows(
      List<StoredRows> keyspaces, CapstanClient client) {
    Map<String, Map<String, String>> all = new HashMap<>();
    for (StoredRows stored : keyspaces) {
      Map<String, String> rows = new HashMap<>();
      stored
          .permanent(client.keyspace(stored.keyspace()))
          .forEach(row -> rows.put(text(row.key()), text(row.value())));
      all.put(stored.keyspace(), rows);
    }
    return all;
  }

  /** Before the upgrade is finished, logs are not purged and release 1 can read all stored data. */
  private static void checkDowngradeIsPossibleThenFinishUpgrade(
      ProcessCluster cluster, CapstanClient client) {
    Keyspace strong = client.keyspace("strong");
    for (int i = 0; i < LARGE_ROWS; i++) {
      strong.put(bytes("large"), new byte[10_000]);
    }
    assertTrue(cluster.nodes().stream().allMatch(StoredFormatIT::hasFirstEntries));
    byte[] none = bytes("no-such-row");
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> strong.touch(none, Duration.ZERO));
    assertEquals(Failure.VERSION_UNSUPPORTED, refusal.failure());

    for (ServerProcess node : cluster.nodes()) {
      client.admin().finishUpgrade(node.id(), List.of()).toCompletableFuture().join();
    }
    assertFalse(strong.touch(none, Duration.ZERO).value().existed());
    strong.delete(bytes("large"));
  }

  private static void replaceFirstNodeAndCheckRows(ProcessCluster cluster, CapstanClient client) {
    cluster.add(StoredCluster.purgingEarly(cluster.joining("n4"))).start();
    cluster.awaitReady("n4");
    Members members = new Members(client);
    members.swap("n1", "n4");
    members.awaitMoved();
    members.remove("n1");
    StoredRelease1.ROWS.forEach(rows -> rows.assertIn(client));
    Lab.awaitAgreement(client);
  }

  /** After the purge, only the row store has release 1's data, which must survive a full crash. */
  private static void purgeLogsAndCheckCrashRecovery(ProcessCluster cluster, Keyspace strong) {
    byte[] large = new byte[10_000];
    Lab.AWAIT.until(
        () -> "the logs still begin with their first entry",
        Lab.TIMEOUT,
        () -> {
          strong.put(bytes("large"), large);
          return cluster.nodes().stream().noneMatch(StoredFormatIT::hasFirstEntries);
        });
    cluster.killAll();
    cluster.start();
    assertEquals("logged", value(strong, "while-n3-was-away"));
  }

  /** Allows for one initial segment, because the short metadata log is not purged. */
  private static boolean hasFirstEntries(ServerProcess node) {
    try (Stream<Path> files = Files.walk(node.plan().data().resolve("raft"))) {
      return files
              .map(file -> String.valueOf(file.getFileName()))
              .filter(name -> name.startsWith("log_0-") || name.equals("log_inprogress_0"))
              .count()
          > 1;
    } catch (IOException | UncheckedIOException changing) {
      return true;
    }
  }
}
