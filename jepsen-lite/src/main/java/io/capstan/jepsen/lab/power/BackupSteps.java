package io.capstan.jepsen.lab.power;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.jepsen.power.LoopDisk;
import io.capstan.runtime.Clocks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The power failures around {@code kv backup}. They hit all nodes, the command, and the disk with
 * the backups. Each method returns with the nodes running again. Not thread-safe.
 */
final class BackupSteps {
  private static final String NODE = "n1";

  /** A restore to a time has every write that was acknowledged over 500 ms before it. */
  private static final Duration CLOCK_MARGIN = Duration.ofMillis(600);

  private final LabCluster cluster;
  private final ProcessCluster nodes;
  private final LoopDisk disk;
  private final Inserts inserts;
  private final Failures failures;
  private final Path location;
  private boolean hasBackup;

  BackupSteps(LabCluster cluster, LoopDisk disk, Inserts inserts, Failures failures) {
    this.cluster = cluster;
    this.nodes = cluster.nodes();
    this.disk = disk;
    this.inserts = inserts;
    this.failures = failures;
    this.location = disk.root().resolve("capstan").resolve("backups");
  }

  /** Interrupts a backup, which the next one then has to finish. */
  void duringBackup() throws IOException {
    interrupt("backup", create(), () -> Failures.files(location.resolve("files")).count() > 1);
  }

  /** Checks that a backup that was reported as complete has all writes from before its start. */
  void afterBackup() throws IOException {
    Ledger strong = inserts.ledger(Inserts.STRONG).acknowledgedSoFar();
    Ledger eventual = inserts.ledger(Inserts.EVENTUAL).acknowledgedSoFar();
    takeBackup();
    powerOffAndRestart();
    verify();
    nodes.kv(
        NODE,
        restore(
            "-k",
            Inserts.STRONG,
            "--as",
            "strong_copy",
            "-k",
            Inserts.EVENTUAL,
            "--as",
            "eventual_copy"));
    check("strong_copy", strong);
    check("eventual_copy", eventual);
  }

  /** Interrupts the restore of a large keyspace, and checks that the same command finishes it. */
  void duringRestore(String keyspace, LargeRows rows) throws IOException {
    if (!hasBackup) {
      takeBackup();
      disk.sync();
    }
    List<String> restore = restore("-k", keyspace, "--as", "large_copy");
    Path loads = nodes.node(NODE).plan().data().resolve("loads");
    interrupt("restore", restore, () -> Failures.files(loads).findAny().isPresent());
    nodes.kv(NODE, restore);
    failures.expectNone("large_copy", rows.lost(cluster.client().keyspace("large_copy")));
  }

  /** Checks that the changes that were reported as archived can be restored. */
  void afterArchive() throws IOException {
    if (!hasBackup) {
      takeBackup();
      inserts.awaitProgress();
    }
    Ledger strong = inserts.ledger(Inserts.STRONG).acknowledgedSoFar();
    Await.sleep(CLOCK_MARGIN);
    String time = Clocks.system().instant().truncatedTo(ChronoUnit.MILLIS).toString();
    nodes.kv(NODE, command("follow", "--once"));
    powerOffAndRestart();
    verify();
    nodes.kv(NODE, restore("-k", Inserts.STRONG, "--as", "archived_copy", "--at", time));
    check("archived_copy", strong);
  }

  /** Records that the backups so far lack rows that a later step restores. */
  void outdate() {
    hasBackup = false;
  }

  private void takeBackup() {
    nodes.kv(NODE, create());
    hasBackup = true;
  }

  private void interrupt(String activity, List<String> command, BooleanSupplier isCopying)
      throws IOException {
    Process kv = nodes.startKv(NODE, command);
    try {
      Failures.await(
          "the " + activity + " copies files", () -> !kv.isAlive() || isCopying.getAsBoolean());
      failures.pauseUpTo(50);
      failures.expectRunning(activity, kv.isAlive());
    } finally {
      var unused = kv.destroyForcibly().onExit().join();
    }
    powerOffAndRestart();
  }

  private void powerOffAndRestart() throws IOException {
    disk.powerOff();
    failures.powerOffAll();
    nodes.start();
    inserts.awaitProgress();
  }

  private void verify() {
    nodes.kv(NODE, List.of("backup", "verify", location.toString()));
  }

  private void check(String copy, Ledger expected) {
    failures.expectNone(copy, expected.lost(cluster.client().keyspace(copy)));
  }

  private List<String> create() {
    return command("create");
  }

  private List<String> restore(String... options) {
    List<String> words = command("restore", options);
    words.addAll(List.of("--temp-dir", disk.root().resolveSibling("").toString()));
    return words;
  }

  private List<String> command(String name, String... options) {
    List<String> words = new ArrayList<>(List.of("backup", name, location.toString()));
    words.addAll(List.of(options));
    words.addAll(List.of("--server", nodes.node(NODE).address(), "--timeout", "30s"));
    return words;
  }
}
