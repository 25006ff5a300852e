package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.ShardHistory;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.error.Failure;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.ring.PartKey;
import io.capstan.runtime.Randoms;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Transaction;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests backup and restore on single-node clusters. */
@Tag("slow")
@Tag("storage")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class RestoreIT {
  private static final byte[] KEY = bytes("key");

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();
  private ProcessCluster cluster;
  private CapstanClient client;
  private Path backups;

  @BeforeEach
  void start() {
    cluster = lab.cluster(1, Map.of("strong-shards", "2"));
    client = lab.client(cluster.addresses());
    backups = lab.directory("backups");
  }

  @Test
  void aNewClusterOfTheSameNameNeitherDeletesNorHidesTheOldOnesBackup() throws IOException {
    client.keyspace("strong").put(KEY, bytes("precious"));
    run(0, "user", "set", "shop", "--write", "strong");
    run(0, "user", "token", "shop");
    var users = get(client.admin().exportUsers());
    String precious = backUp("--keep", 2);
    recreateCluster();

    for (int night = 0; night < 3; night++) {
      backUp("--keep", 2);
    }

    assertEquals(0, kv.run("backup", "list", backups));
    assertEquals(3, Pattern.compile("e2e/\\w{16}").matcher(kv.out()).results().count());
    run(2, "backup", "restore", backups);
    assertTrue(kv.err().contains("backups of 2 clusters") && kv.err().contains(precious), kv::err);
    run(0, "backup", "restore", backups, precious);
    assertEquals("precious", value("strong"));
    assertEquals(users, get(client.admin().exportUsers()));
  }

  @Test
  void replaceReturnsLiveKeyspacesToTheBackup() {
    run(0, "keyspace", "create", "carts", "--mode", "eventual", "--siblings");
    run(0, "user", "set", "shop", "--write", "strong,carts");
    run(0, "user", "set", "fired", "--read", "strong");
    client.keyspace("strong").put(KEY, bytes("old"));
    run(0, "put", "-k", "carts", "cart", "old");
    run(0, "incr", "-k", "carts", "count", "5");
    backUp();
    client.keyspace("strong").put(bytes("later"), KEY);
    LogVersion last = put("new");
    run(0, "put", "-k", "carts", "cart", "new");
    run(0, "incr", "-k", "carts", "count", "7");
    run(0, "user", "remove", "fired");
    var users = get(client.admin().users());
    int keyspaces = get(client.admin().latestCluster()).keyspaces().size();

    run(0, "backup", "restore", backups, "--replace");

    assertEquals("old", value("strong"));
    assertEquals(Optional.empty(), client.keyspace("strong").get(bytes("later")).value());
    run(0, "get", "-k", "carts", "cart");
    assertEquals("old", kv.out().strip());
    run(0, "get", "-k", "carts", "count");
    assertEquals("5", kv.out().strip());
    assertTrue(put("newer").compareTo(last) > 0);
    assertEquals(users, get(client.admin().users()));
    assertEquals(keyspaces, get(client.admin().latestCluster()).keyspaces().size());
  }

  @Test
  void crdtsKeepTheirValuesAndRequestIdsWhenRestoredTwice() throws IOException {
    NodePlan plan = cluster.node("n1").plan();
    restart(Folding.soon(plan));
    run(0, "keyspace", "create", "carts", "--mode", "eventual", "--siblings");
    Crdts before = lab.closing(new ClientCrdts(cluster.addresses(), "carts"));
    before.addOnce("key", 1, "folded");
    Folding.await(client.keyspaceAsync("carts"), "key", "folded");
    restart(plan);
    before.addOnce("key", 20, "unfolded");
    before.add("key", 300);
    putPart(PartKey.Kind.COUNT, "", "4000");
    putPart(PartKey.Kind.VALUE, "", "replaced");
    before.replaceSiblings("key", "entry");
    putPart(PartKey.Kind.VALUE, "", "part");
    putPart(PartKey.Kind.ELEMENT, "part", "");
    before.addElement("key", "entry");
    before.addElement("key", "removed");
    assertTrue(before.removeElement("key", "removed"));
    before.putField("key", "field", "value");
    before.addOnce("deleted", 100, "unfolded");
    get(new AsyncCounters(client.keyspaceAsync("carts")).delete(bytes("deleted")));
    backUp();

    run(0, "backup", "restore", backups, "--overwrite");
    assertCrdtsAreAsBackedUp("over the original");
    recreateCluster();
    run(0, "backup", "restore", backups);
    assertCrdtsAreAsBackedUp("in an empty cluster");
    run(0, "backup", "restore", backups, "--overwrite");
    assertCrdtsAreAsBackedUp("over a restore");
    restart(Folding.soon(plan));
    Folding.await(client.keyspaceAsync("carts"), "key", "unfolded");
    assertCrdtsAreAsBackedUp("after folding");
    run(0, "backup", "restore", backups, "--overwrite");
    assertCrdtsAreAsBackedUp("over a fold");
  }

  private void assertCrdtsAreAsBackedUp(String when) {
    try (Crdts crdts = new ClientCrdts(cluster.addresses(), "carts")) {
      assertEquals(Set.of("entry", "part"), crdts.siblings("key"), when);
      assertEquals(Set.of("entry", "part"), crdts.elements("key"), when);
      assertEquals(Map.of("field", "value"), crdts.fields("key"), when);
      assertEquals(4321, crdts.count("key"), when);
      assertEquals(0, crdts.count("deleted"), when);
      crdts.addOnce("key", 1, "folded");
      crdts.addOnce("key", 20, "unfolded");
      crdts.addOnce("deleted", 100, "unfolded");
      assertEquals(4321, crdts.count("key"), "repeated request ids " + when);
      assertEquals(0, crdts.count("deleted"), "a repeated request id " + when);
    }
  }

  /** Writes a part row, as a client of release 2 does. */
  private void putPart(PartKey.Kind kind, String name, String value) {
    PartKey part =
        PartKey.near(
            ByteString.copyFrom(KEY),
            kind,
            ByteString.copyFromUtf8(name),
            Randoms.seeded(value.hashCode()).nextLong());
    client.keyspace("carts").put(part.row().toByteArray(), bytes(value));
  }

  private void restart(NodePlan plan) {
    var unused = cluster.node(plan.id()).stop();
    var unusedToo = cluster.add(plan);
    cluster.start();
  }

  @Test
  void versionsAndRevisionsNeverDecreaseAndOldWatchesFailAsCompacted() throws IOException {
    run(0, "keyspace", "create", "locks", "--history", "1h");
    nextRevision();
    String backup = backUp();

    for (int disaster = 0; disaster < 3; disaster++) {
      long revision = 0;
      for (int i = 0; i < 40; i++) {
        revision = nextRevision();
      }
      LogVersion version = put("lost");
      if (disaster == 1) {
        cluster.killAll();
        assertEquals(
            0,
            kv.run("admin", "recover", cluster.node("n1").plan().data(), "--unsafe", "--yes"),
            kv::err);
        cluster.start();
        client = lab.client(cluster.addresses());
      } else {
        recreateCluster();
        run(0, "backup", "restore", backups, backup);
      }

      ReadChanges.Builder watch = ReadChanges.newBuilder();
      watch.getFromBuilder().setRevision(revision + 1);
      assertEquals(
          Failure.REVISION_COMPACTED, Lab.failure(locks().changes(watch.build())).failure());
      assertTrue(nextRevision() > revision + 1000);
      assertTrue(put("new").compareTo(version) > 0);
    }
  }

  @Test
  void aBackupToAFullVolumeLeavesNothingBehind() throws IOException {
    Optional<SmallDisk> mounted = SmallDisk.mount(lab.directory("volume"), 1);
    assumeTrue(mounted.isPresent(), "only root can mount a small volume");
    backups = lab.closing(mounted.orElseThrow()).root().resolve("backups");
    backUp();
    List<Path> before = files(backups);
    Files.createFile(backups.resolve("20260101T000000Z.tmp")); // left by release 2
    byte[] incompressible = new byte[500_000];
    for (int i = 0; i < 4; i++) {
      Randoms.seeded(i).nextBytes(incompressible);
      client.keyspace("strong").put(bytes("row" + i), incompressible);
    }
    awaitNextSecond();

    run(5, "backup", "create", backups);

    assertTrue(kv.err().contains("No space left"), kv::err);
    assertEquals(before, files(backups));
  }

  @Test
  void newDirectoriesAndBackupsHaveOwnerOnlyPermissions() throws IOException {
    backUp();
    Path data = cluster.node("n1").plan().data();

    List<Path> all = new ArrayList<>(files(backups));
    Stream.of("", "IDENTITY", "raft", "strong", "eventual", "logs", "checkpoints")
        .map(data::resolve)
        .forEach(all::add);
    for (Path path : all) {
      assertEquals(
          "------",
          PosixFilePermissions.toString(Files.getPosixFilePermissions(path)).substring(3),
          path::toString);
    }
  }

  /** Replaces the cluster by an empty one with the same name and address. */
  private void recreateCluster() throws IOException {
    cluster.killAll();
    Lab.delete(cluster.node("n1").plan().data());
    cluster.start();
    client = lab.client(cluster.addresses());
  }

  /** Makes a backup, and returns its id. */
  private String backUp(Object... flags) {
    awaitNextSecond();
    run(0, Stream.concat(Stream.of("backup", "create", backups), Stream.of(flags)).toArray());
    return kv.out().replaceAll("(?s)backup (\\w+):.*", "$1");
  }

  /** Backups are named by the second in which they begin. */
  private static void awaitNextSecond() {
    long second = Instant.now().getEpochSecond();
    Lab.AWAIT.until(
        () -> "a second has passed", Lab.TIMEOUT, () -> Instant.now().getEpochSecond() > second);
  }

  private ShardHistory locks() {
    return get(client.keyspaceAsync("locks").historyOf(KEY));
  }

  /** Writes a row. A lock's fencing token is such a revision. */
  private long nextRevision() {
    Transaction.Builder put = Transaction.newBuilder();
    put.addThenBuilder().getPutBuilder().setKey(ByteString.copyFrom(KEY));
    return get(locks().transact(put.build())).getRevision();
  }

  private LogVersion put(String value) {
    Keyspace rows = client.keyspace("strong");
    rows.put(KEY, bytes(value));
    return (LogVersion) Version.parse(rows.get(KEY).value().orElseThrow().version());
  }

  private String value(String keyspace) {
    return new String(client.keyspace(keyspace).get(KEY).value().orElseThrow().bytes(), UTF_8);
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.sorted().toList();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private void run(int code, Object... words) {
    Object[] line =
        Stream.concat(
                Stream.of(words),
                Stream.of("--server", cluster.addresses().get(0), "--timeout", "1m"))
            .toArray();
    assertEquals(code, kv.run(line), () -> kv.out() + kv.err());
  }
}
