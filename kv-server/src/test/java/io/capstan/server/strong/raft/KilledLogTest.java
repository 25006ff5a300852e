package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A log with entries 0 to 2 in a closed segment, and 3 in the open one, whose process was killed
 * while it changed the files.
 */
@Timeout(60)
@Tag("slow")
class KilledLogTest {
  private static final int HEADER_BYTES = 8;

  @TempDir private Path directory = Path.of("");

  private RaftCluster cluster;
  private Path closed;
  private Path open;
  private byte[] closedBytes = {};
  private byte[] openBytes = {};

  @BeforeEach
  void writeTwoSegments() throws IOException {
    cluster = new RaftCluster(directory);
    RaftLog log = start();
    LongStream.range(0, 3).forEach(index -> append(log, 1, index));
    append(log, 2, 3);
    Await.until("all entries are flushed", () -> log.getFlushIndex() == 3);
    cluster.stop("n1");
    Path current =
        new RaftDirectory(cluster.node("n1").storage, RaftCluster.FINGERPRINT)
            .log(RaftCluster.LINEAGE);
    closed = current.resolve("log_0-2");
    open = current.resolve("log_inprogress_3");
    closedBytes = Files.readAllBytes(closed);
    openBytes = Files.readAllBytes(open);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private RaftLog start() {
    return BrokenLog.division(cluster.start("n1").group()).getRaftLog();
  }

  private static void append(RaftLog log, long term, long index) {
    var unused = log.append(List.of(PlayedVoter.entry(term, index)));
  }

  /**
   * Returns the length of the closed segment up to the end of its first {@code entries} entries.
   */
  private int lengthOf(int entries) {
    return HEADER_BYTES + (closedBytes.length - HEADER_BYTES) / 3 * entries;
  }

  private static void truncate(Path file, long bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(bytes);
    }
  }

  @Test
  void anInterruptedTruncationOfAClosedSegmentIsRecovered() throws IOException {
    Files.delete(open);
    truncate(closed, lengthOf(2));
    RaftLog log = start();
    assertEquals(2, log.getNextIndex());
    append(log, 3, 2);
    Await.until("the next entry is flushed", () -> log.getFlushIndex() == 2);
    cluster.stop("n1");
    assertEquals(3, start().getLastEntryTermIndex().getTerm());
  }

  @Test
  void aClosedSegmentThatEndsWithinAnEntryIsCorrupt() throws IOException {
    Files.delete(open);
    truncate(closed, lengthOf(2) + 1);
    RaftCluster.Node node = cluster.node("n1");
    try (RaftHost host = cluster.host(node, cluster.settings(), Disk::counter)) {
      String message = String.valueOf(assertThrows(IOException.class, host::start).getMessage());
      assertTrue(message.contains("ends early, before entry 2"), message);
    }
    assertEquals(lengthOf(2) + 1, Files.size(closed));
  }

  @Test
  void aLogOpensWithAnEmptyOrPartlyCreatedLastSegment() throws IOException {
    byte[] zeros = new byte[1 << 10];
    byte[] halfAHeader = Arrays.copyOf(Arrays.copyOf(openBytes, HEADER_BYTES / 2), 1 << 10);
    byte[] header = Arrays.copyOf(openBytes, HEADER_BYTES);
    for (byte[] left : List.of(new byte[0], zeros, halfAHeader, header)) {
      Files.write(open, left);
      assertEquals(3, start().getNextIndex(), left.length + " bytes");
      cluster.stop("n1");
    }
  }

  @Test
  void aSegmentThatWasNotRenamedYetStaysOpen() throws IOException {
    Files.delete(open);
    Files.move(closed, closed.resolveSibling("log_inprogress_0"));
    RaftLog log = start();
    assertEquals(3, log.getNextIndex());
    append(log, 2, 3);
    Await.until("the next entry is flushed", () -> log.getFlushIndex() == 3);
  }

  @Test
  void aLogWithoutAnOpenSegmentAcceptsAppends() throws IOException {
    Files.delete(open);
    RaftLog log = start();
    append(log, 2, 3);
    Await.until("the next entry is flushed", () -> log.getFlushIndex() == 3);
  }
}
