package io.capstan.server.strong.raft.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.server.strong.log.LogSize;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.host.PurgeLimits;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Purging of the log prefix that no replica needs. */
@Tag("slow")
class LogPurgeTest {
  private boolean isRecheckDue;
  private final PurgeLimits limits =
      new PurgeLimits() {
        @Override
        public boolean isRecheckDue() {
          return isRecheckDue;
        }

        @Override
        public void flushRows() {}

        @Override
        public long rowBytes() {
          return Long.MAX_VALUE;
        }

        @Override
        public long held(long lineage) {
          return Long.MAX_VALUE;
        }
      };

  private static final LogSize ANY = new LogSize(1 << 30, 1 << 20);
  private static final LogSize FLUSHED_AFTER = new LogSize(8192, 100_000);

  @TempDir Path directory;
  private RaftCluster cluster;
  private int submitted;

  @BeforeEach
  void start() {
    cluster = new RaftCluster(directory);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void fullyReplicatedEntriesArePurgedAndReplicasStillRestart() {
    startAll(ANY);
    submit(100);
    awaitPurged("n1", "n2", "n3");

    List.of("n1", "n2", "n3").forEach(cluster::stop);
    cluster.startAll();
    submit(1);

    awaitAllEntries("n1", "n2", "n3");
  }

  @Test
  void entriesAreRetainedForAReplicaThatIsDown() {
    startAll(ANY);
    submit(1);
    awaitAllEntries("n1", "n2", "n3");
    String leader = cluster.awaitLeader().spec.nodeId();
    List<String> followers = Stream.of("n1", "n2", "n3").filter(id -> !id.equals(leader)).toList();
    String away = followers.get(0);
    String restarted = followers.get(1);
    cluster.stop(away);
    submit(100);
    // After its restart, this follower does not know the progress of the stopped one.
    cluster.stop(restarted);
    cluster.start(restarted);
    submit(100);
    awaitAllEntries(leader, restarted);
    purge(leader, restarted);
    assertEquals(0, firstIndex(leader));
    assertEquals(0, firstIndex(restarted));

    cluster.start(away);
    awaitAllEntries("n1", "n2", "n3");
    submit(100);
    awaitPurged("n1", "n2", "n3");
  }

  @Test
  void entriesRetainedForAReplicaArePurgedAfterItReturnsWithoutFurtherWrites() {
    startAll(ANY);
    cluster.stop("n3");
    submit(100);
    awaitAllEntries("n1", "n2");
    purge("n1", "n2");
    assertEquals(0, firstIndex("n1"));

    cluster.start("n3");
    isRecheckDue = true;

    awaitPurged("n1", "n2");
  }

  @Test
  void aFormerLeaderCatchesUpFromTheFirstSegmentOfTheNextTerm() {
    startAll(ANY);
    submit(20);
    awaitAllEntries("n1", "n2", "n3");
    String first = cluster.awaitLeader().spec.nodeId();
    cluster.stop(first);
    submit(200); // the new term starts a segment right after the first leader's last entry
    String[] others =
        Stream.of("n1", "n2", "n3").filter(id -> !id.equals(first)).toArray(String[]::new);
    purge(others);
    submit(200);
    purge(others);

    cluster.start(first);

    awaitAllEntries("n1", "n2", "n3");
  }

  @Test
  void retentionForAReplicaThatIsDownIsBounded() {
    startAll(new LogSize(16_384, 100_000));
    cluster.stop("n3");
    submit(300);

    awaitPurged("n1", "n2");
    // Ratis deletes the files one after the other.
    Await.until("n1 keeps no more than its limit", () -> closedBytes("n1") <= 16_384);
  }

  @Test
  void aLogOverTheLimitIsPurgedAtStartup() {
    startAll(ANY);
    submit(300);
    awaitAllEntries("n1", "n2", "n3");
    cluster.stop("n1");
    assertEquals(0, firstIndex("n1"));

    cluster.node("n1").settings = settings(new LogSize(16_384, 100_000));
    cluster.start("n1");

    assertTrue(firstIndex("n1") > 0);
    submit(1);
    awaitAllEntries("n1", "n2", "n3");
  }

  @Test
  void aGapBetweenTheRowsAndThePurgedLogPreventsStartup() {
    startAll(ANY);
    submit(100);
    awaitPurged("n1", "n2", "n3");
    cluster.stop("n1");
    cluster.node("n1").disk.loseAllAfter(2);

    UncheckedIOException refusal =
        assertThrows(UncheckedIOException.class, () -> cluster.start("n1"));
    assertTrue(String.valueOf(refusal.getMessage()).contains("is missing"), refusal::toString);
  }

  private void startAll(LogSize kept) {
    for (String id : List.of("n1", "n2", "n3")) {
      cluster.node(id).settings = settings(kept);
    }
    cluster.startAll();
  }

  private RaftSettings settings(LogSize kept) {
    RaftSettings usual = cluster.settings();
    RaftSettings.Log log = usual.log();
    return usual.withLog(
        new RaftSettings.Log(
            log.entryBytesMax(),
            log.preallocatedBytes(),
            log.cachedSegmentsMax(),
            log.cachedBytesMax(),
            FLUSHED_AFTER,
            kept));
  }

  /** Submits entries. A retry after a leader change may duplicate an entry. */
  private void submit(int count) {
    for (int i = 0; i < count; i++) {
      submitted++;
      String entry = submitted + " ".repeat(100);
      while (cluster.submit(entry) instanceof CapstanException) {}
    }
  }

  /** Waits until the nodes have the same entries, including the last one submitted. */
  private void awaitAllEntries(String... ids) {
    String last = submitted + " ".repeat(100);
    Await.until(
        "all have " + submitted,
        () -> {
          List<List<String>> all = Stream.of(ids).map(cluster::entries).distinct().toList();
          return all.size() == 1 && all.get(0).contains(last);
        });
  }

  private void awaitPurged(String... ids) {
    for (String id : ids) {
      Await.until(
          "the log of " + id + " is purged",
          () -> {
            purge(id);
            return firstIndex(id) > 0;
          });
    }
  }

  private void purge(String... ids) {
    for (String id : ids) {
      cluster.node(id).host.orElseThrow().purgeLogs(limits);
    }
  }

  private long firstIndex(String id) {
    return segments(id).get(0).start();
  }

  private long closedBytes(String id) {
    return segments(id).stream()
        .filter(segment -> !segment.isOpen())
        .mapToLong(segment -> segment.size().bytes())
        .sum();
  }

  private List<Segment> segments(String id) {
    UUID group = new UUID(RaftCluster.FINGERPRINT, RaftCluster.LINEAGE);
    try {
      return Segment.in(cluster.node(id).storage.resolve(group + "/current"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
