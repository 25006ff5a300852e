package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.raft.host.GroupSpec;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Recovery of failed replicas without a process restart. */
@Timeout(90)
@Tag("slow")
class ReopeningTest {
  @TempDir Path directory;

  private final AtomicInteger rowsReopened = new AtomicInteger();
  private RaftCluster cluster;

  @BeforeEach
  void create() {
    cluster = new RaftCluster(directory).startAll();
    cluster.submit("first");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Reopens failed replicas, as a node does every second. */
  private void reopen(RaftCluster.Node node) {
    node.host.orElseThrow().reopen(rowsReopened::incrementAndGet);
  }

  private void awaitRejoined(RaftCluster.Node node, String... entries) {
    Await.until(
        "the replica has all entries",
        () -> {
          reopen(node);
          return node.disk.entries().equals(List.of(entries));
        });
    assertTrue(node.group().running());
    assertNull(node.group().status().failure());
  }

  private static void stepDown(RaftGroup leader) {
    RatisMember.CHANGE_TO_FOLLOWER.call(BrokenLog.division(leader), leader.term(), false, "test");
  }

  private static void awaitClosed(RaftCluster.Node node) {
    Await.until("the replica has closed", () -> node.group().remedy().isPresent());
  }

  @Test
  void aReplicaRejoinsAfterALogWriteFailure() {
    RaftCluster.Node node = cluster.awaitFollower();
    node.logDisk =
        () -> {
          throw new IOException("No space left on device");
        };
    cluster.submit("second");
    awaitClosed(node);
    node.logDisk = LogDisk.SYSTEM;
    cluster.submit("third");
    awaitRejoined(node, "first", "second", "third");
    cluster.submit("fourth");
    awaitRejoined(node, "first", "second", "third", "fourth");
    assertEquals(0, rowsReopened.get());
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft-meta", "raft-meta.conf"})
  void aLoneVoterLeadsAgainAfterItCouldNotWrite(String file) throws IOException {
    RaftCluster.Node node = cluster.awaitFollower();
    RaftHost host = node.host.orElseThrow();
    long lineage = RaftCluster.LINEAGE + 1;
    RaftGroup first = host.open(new GroupSpec(lineage, List.of(node.spec)));
    Await.until("it leads", first::leads);

    Path obstacle =
        node.storage.resolve(
            new UUID(RaftCluster.FINGERPRINT, lineage) + "/current/" + file + ".tmp");

    Path content = Files.createDirectories(obstacle.resolve("undeletable"));

    stepDown(first);
    Await.until("its next election stops it", () -> first.remedy().isPresent());
    String failure = String.valueOf(first.status().failure());
    assertTrue(failure.startsWith("failed writing its"), failure);

    Files.delete(content);
    Files.delete(obstacle);
    Await.until(
        "it leads again",
        () -> {
          reopen(node);
          return host.group(lineage).orElseThrow().leads();
        });
  }

  /** In Ratis 3.3.1, the applier then spins forever, and the close never returns. */
  @Test
  void aClosingReplicaEndsAlthoughItCannotWriteItsVoters() throws Exception {
    RaftCluster.Node node = cluster.awaitFollower();
    RaftGroup group = node.group();
    Await.until("it has the entry", () -> node.disk.entries().size() == 1);
    node.disk.hold();
    cluster.submit("second");
    RaftGroup leader = cluster.awaitLeader().group();
    long before = leader.status().committed();
    stepDown(leader); // Each term begins with an entry that repeats the voters.
    Await.until("a later term has begun", () -> group.status().committed() > before);
    Path log = new RaftDirectory(node.storage, RaftCluster.FINGERPRINT).log(RaftCluster.LINEAGE);
    Path content = Files.createDirectories(log.resolve("raft-meta.conf.tmp/undeletable"));

    try {
      Thread closing = group.close();
      Await.until("it waits for its applier", () -> isIn(closing, "stopAndJoin"));
      node.disk.release();
      Await.until("it has closed", () -> !closing.isAlive());
    } finally {
      node.disk.release();
      Files.delete(content);
      Files.delete(content.getParent());
    }
  }

  private static boolean isIn(Thread thread, String method) {
    return Stream.of(thread.getStackTrace()).anyMatch(at -> at.getMethodName().equals(method));
  }

  @Test
  void votersThatAFullDiskEmptiedAreKnownAfterARestart() throws IOException {
    RaftCluster.Node node = cluster.awaitFollower();
    Await.until("it has the entry", () -> node.disk.entries().size() == 1);
    List.of("n1", "n2", "n3").forEach(cluster::stop);
    LogPosition applied = node.disk.counter().recorded();
    Path log = new RaftDirectory(node.storage, RaftCluster.FINGERPRINT).log(RaftCluster.LINEAGE);
    // As after a snapshot, no entry names the voters.
    deleteLog(node);
    Files.writeString(log.resolveSibling("begins-behind"), applied.term() + " " + applied.index());
    Files.write(log.resolve("raft-meta.conf"), new byte[0]);

    try (RaftHost host = cluster.host(node, cluster.settings(), Disk::counter)) {
      host.start();
      assertEquals(3, host.group(RaftCluster.LINEAGE).orElseThrow().peers().size());
    }
  }

  @Test
  void aLeaderWhoseServerRatisClosedReportsItAndRejoins() throws IOException {
    RaftCluster.Node node = cluster.awaitLeader();
    BrokenLog.division(node.group()).getRaftServer().close();
    assertEquals("was closed by the Raft library", node.group().status().failure());
    reopen(node);
    cluster.submit("second");
    awaitRejoined(node, "first", "second");
  }

  @Test
  void aReplicaWhoseGroupRatisClosedReportsItAndRejoins() {
    RaftCluster.Node node = cluster.awaitFollower();
    BrokenLog.division(node.group()).close();
    assertEquals("was closed by the Raft library", node.group().status().failure());
    cluster.submit("second");
    awaitRejoined(node, "first", "second");
  }

  @Test
  void aReplicaThatCannotApplyAnEntryStaysClosed() {
    RaftCluster.Node node = cluster.awaitFollower();
    node.disk.poison("bad");
    cluster.submit("bad");
    awaitClosed(node);
    RaftGroup failed = node.group();
    reopen(node);
    assertEquals(failed, node.group());
    assertFalse(node.group().running());
  }

  @Test
  void aRowWriteFailureAlsoReopensTheStore() {
    RaftCluster.Node node = cluster.awaitFollower();
    node.disk.failAtNextEntry(new StoreException("Too many open files", new IOException()));
    cluster.submit("second");
    awaitClosed(node);
    awaitRejoined(node, "first", "second");
    assertEquals(1, rowsReopened.get());
  }

  @Test
  void aReplicaWhoseLogWasDeletedStaysClosedAndReportsWhy() throws IOException {
    RaftCluster.Node node = cluster.awaitFollower();
    Await.until("it has the entry", () -> node.disk.entries().size() == 1);
    BrokenLog.division(node.group()).close();
    deleteLog(node);
    reopen(node);
    String failure = String.valueOf(node.group().status().failure());
    assertTrue(failure.contains("it cannot be reopened: the log in "), failure);
    assertFalse(node.group().running());
  }

  @Test
  void afterAStoreReopensAMissingLogKeepsOnlyItsOwnGroupClosed() throws IOException {
    RaftCluster.Node node = cluster.awaitFollower();
    RaftHost host = node.host.orElseThrow();
    long intact = RaftCluster.LINEAGE + 1;
    RaftGroup before = host.open(new GroupSpec(intact, List.of(node.spec)));
    node.disk.failAtNextEntry(new StoreException("Too many open files", new IOException()));
    cluster.submit("second");
    awaitClosed(node);
    deleteLog(node);
    int restored = node.disk.restored();
    Await.until(
        "only the failed group is retried",
        () -> {
          reopen(node);
          return node.disk.restored() >= restored + 3;
        });
    RaftGroup after = host.group(intact).orElseThrow();
    assertNotSame(before, after);
    Await.until("the intact group has a leader", after::leads);
    assertFalse(node.group().running());
    assertEquals(1, rowsReopened.get());
  }

  @Test
  void aLogThatCannotBeOpenedLeavesNoThreadBehind() throws IOException {
    for (int term = 0; term < 2; term++) {
      RaftCluster.Node leader = cluster.awaitLeader();
      BrokenLog.division(leader.group()).close();
      Await.until(
          "the replica is reopened, after a backoff if it led twice",
          () -> {
            reopen(leader);
            return leader.group().running();
          });
      cluster.submit("of another leader");
    }
    RaftCluster.Node node = cluster.awaitFollower();
    Await.until("it has all entries", () -> node.disk.entries().size() == 3);
    BrokenLog.division(node.group()).close();
    corruptFirstSegment(node);
    int restored = node.disk.restored();
    Await.until(
        "reopening was retried",
        () -> {
          reopen(node);
          return node.disk.restored() >= restored + 2;
        });
    String failure = String.valueOf(node.group().status().failure());
    assertTrue(failure.contains("it cannot be reopened"), failure);
    Await.until("no thread of its log runs", () -> !runs(node, "cacheEviction"));
  }

  private static boolean runs(RaftCluster.Node node, String thread) {
    String replica = BrokenLog.division(node.group()).getMemberId().toString();
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(each -> each.getName().startsWith(replica + "-" + thread));
  }

  private static void corruptFirstSegment(RaftCluster.Node node) throws IOException {
    Path log = node.storage.resolve(new UUID(RaftCluster.FINGERPRINT, RaftCluster.LINEAGE) + "");
    try (Stream<Path> files = Files.list(log.resolve("current"))) {
      Path first = files.filter(file -> file.toString().contains("log_0-")).findFirst().get();
      byte[] bytes = Files.readAllBytes(first);
      bytes[bytes.length / 2] ^= 1;
      Files.write(first, bytes);
    }
  }

  private static void deleteLog(RaftCluster.Node node) throws IOException {
    Path log = node.storage.resolve(new UUID(RaftCluster.FINGERPRINT, RaftCluster.LINEAGE) + "");
    try (Stream<Path> files = Files.list(log.resolve("current"))) {
      for (Path segment : files.filter(file -> file.toString().contains("log_")).toList()) {
        Files.delete(segment);
      }
    }
  }
}
