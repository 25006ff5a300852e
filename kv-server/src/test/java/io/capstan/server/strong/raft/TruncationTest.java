package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The flushed index that a follower reports during a log truncation. */
@Timeout(60)
class TruncationTest {
  private static final long OLD_TERM = 1_000;
  private static final long NEW_TERM = 2_000;
  private static final long NEWEST_TERM = 3_000;

  @TempDir private Path directory = Path.of("");

  private final CountDownLatch hanging = new CountDownLatch(1);
  private final CountDownLatch released = new CountDownLatch(1);
  private RaftCluster cluster;
  private RaftLog log;
  private RatisStateMachine machine;

  @BeforeEach
  void oneNodeOfThree() {
    cluster = new RaftCluster(directory);
    RaftGroup group = cluster.start("n1").group();
    log = BrokenLog.division(group).getRaftLog();
    machine = (RatisStateMachine) BrokenLog.division(group).getStateMachine();
  }

  @AfterEach
  void close() {
    released.countDown();
    cluster.close();
  }

  private void append(long term, long index) {
    var unused = log.append(List.of(PlayedVoter.entry(term, index)));
  }

  private void hang() {
    cluster.node("n1").logDisk =
        () -> {
          hanging.countDown();
          try {
            released.await();
          } catch (InterruptedException e) {
            throw new InterruptedIOException();
          }
        };
  }

  @Test
  void aReplacementEntryIsNotReportedAsFlushedWhileTheDiskHangs() throws InterruptedException {
    long first = log.getNextIndex();
    for (long index = first; index < first + 3; index++) {
      append(OLD_TERM, index);
    }
    Await.until("all are on disk", () -> machine.flushedIndex(log) == first + 2);
    hang();
    append(OLD_TERM, first + 3);
    hanging.await();

    append(NEW_TERM, first + 1);

    assertEquals(first + 2, log.getNextIndex());
    assertTrue(log.getFlushIndex() > first, "Ratis still counts the truncated entries");
    assertEquals(first, machine.flushedIndex(log));
    append(NEW_TERM, first + 2);
    append(NEWEST_TERM, first + 2);
    assertEquals(first, machine.flushedIndex(log), "the preceding entry is also unflushed");

    released.countDown();
    Await.until("the new entries are on disk", () -> machine.flushedIndex(log) == first + 2);
    assertEquals(NEWEST_TERM, log.getLastEntryTermIndex().getTerm());
    append(NEWEST_TERM, first + 3);
    Await.until("the next entry is on disk", () -> machine.flushedIndex(log) == first + 3);
  }

  @Test
  void aReplicaNeitherAppliesNorCampaignsUntilItsTruncationIsOnDisk() throws Exception {
    RaftCluster.Node node = cluster.node("n1");
    replaceSyncedEntryWhileTheDiskHangs();
    assertTrue(log.updateCommitIndex(1, NEW_TERM, false), "Ratis commits the replacement");
    RoundTuning.applierSignal(node.group().division()).signal();
    Await.until(
        "the applier waits or has applied both entries",
        () -> isAwaitingDisk() || node.disk.entries().size() == 2);
    assertEquals(List.of("e0"), node.disk.entries());
    try (PlayedVoter leader = new PlayedVoter(cluster.node("n2").spec, node.spec)) {
      assertThrows(CompletionException.class, leader.startElection()::join);
    }

    released.countDown();
    Await.until("the replacement is applied", () -> node.disk.entries().size() == 2);
    assertTrue(node.group().mayLead());
  }

  @Test
  void aTruncationIsNotMistakenForALossAtTheNextStart() throws InterruptedException {
    replaceSyncedEntryWhileTheDiskHangs();
    cluster.node("n1").logDisk =
        () -> {
          throw new IOException("No space left on device");
        };
    released.countDown();
    Await.until("the replica has closed", () -> cluster.node("n1").group().remedy().isPresent());
    cluster.stop("n1");
    assertTrue(cluster.start("n1").group().mayLead());
  }

  private void replaceSyncedEntryWhileTheDiskHangs() throws InterruptedException {
    append(OLD_TERM, 0);
    append(OLD_TERM, 1);
    Await.until("both are on disk", () -> machine.flushedIndex(log) == 1);
    hang();
    append(OLD_TERM, 2);
    hanging.await();
    append(NEW_TERM, 1);
  }

  private static boolean isAwaitingDisk() {
    return Thread.getAllStackTraces().values().stream()
        .filter(stack -> stack.length > 0 && stack[0].getMethodName().startsWith("wait"))
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getMethodName().equals("awaitDurable"));
  }
}
