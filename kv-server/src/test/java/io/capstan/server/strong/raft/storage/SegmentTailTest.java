package io.capstan.server.strong.raft.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.raft.Disk;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower that was killed with three entries in its log, two of which were durably applied. */
@Tag("slow")
class SegmentTailTest {
  private static final List<String> ENTRIES = List.of("first", "second", "third");
  private static final int PREALLOCATED_BYTES = 64 << 10;

  @TempDir Path directory;

  private RaftCluster cluster;
  private RaftCluster.Node node;
  private Path segment;
  private byte[] log;

  @BeforeEach
  void killAFollower() throws IOException {
    cluster = new RaftCluster(directory).startAll();
    ENTRIES.forEach(cluster::submit);
    node = cluster.awaitFollower();
    Await.until("the follower has all entries", () -> node.disk.entries().equals(ENTRIES));
    cluster.stop(node.spec.nodeId());
    node.disk.loseAllAfter(2);
    segment = files("log_inprogress_").get(0);
    log = Files.readAllBytes(segment);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aTornRecordIsTruncatedAndSavedToAFile() throws IOException {
    int torn = at("third") + 2;
    Arrays.fill(log, torn, log.length, (byte) 0);
    writeSegment();
    cluster.start(node.spec.nodeId());
    // The disk rejects gaps, so the entries before the torn one come from the follower's own log.
    Await.until("the follower has caught up", () -> node.disk.entries().equals(ENTRIES));
    cluster.stop(node.spec.nodeId());
    String kept = Files.readString(files("torn-log_inprogress_").get(0), ISO_8859_1);
    assertTrue(kept.endsWith("th"), kept);
  }

  @Test
  void preallocatedSpaceIsNotTreatedAsCorruption() throws IOException {
    writeSegment();
    cluster.start(node.spec.nodeId());
    Await.until("the follower has caught up", () -> node.disk.entries().equals(ENTRIES));
    cluster.stop(node.spec.nodeId());
    assertEquals(List.of(), files("torn-"));
  }

  @Test
  void aCorruptRecordBeforeAValidOnePreventsStartup() throws IOException {
    log[at("second")] ^= 4;
    writeSegment();
    assertRefused("a valid record follows");
  }

  @Test
  void aZeroedRecordBeforeAValidOnePreventsStartup() throws IOException {
    int from = at("second");
    Arrays.fill(log, from, from + "second".length() + 4, (byte) 0);
    writeSegment();
    assertRefused("a valid record follows");
  }

  @Test
  void aCompleteButCorruptLastRecordIsReportedAndFetchedAgain() throws IOException {
    log[at("third")] ^= 4;
    writeSegment();
    cluster.running().map(other -> other.spec.nodeId()).toList().forEach(cluster::stop);
    assertTrue(cluster.start(node.spec.nodeId()).group().lostEntries().areSuspected());
    cluster.stop(node.spec.nodeId());
    cluster.startAll();
    Await.until("the follower has caught up", () -> node.disk.entries().equals(ENTRIES));
  }

  private void assertRefused(String words) throws IOException {
    byte[] before = Files.readAllBytes(segment);
    try (RaftHost host = cluster.host(node, cluster.settings(), Disk::counter)) {
      String message = String.valueOf(assertThrows(IOException.class, host::start).getMessage());
      assertTrue(message.contains(words) && message.contains(LogSegments.ADVICE), message);
    }
    assertTrue(Arrays.equals(before, Files.readAllBytes(segment)));
  }

  /** Writes {@link #log} to the segment file, followed by preallocated space. */
  private void writeSegment() throws IOException {
    Files.write(segment, Arrays.copyOf(log, log.length + PREALLOCATED_BYTES));
  }

  private int at(String entry) {
    return new String(log, ISO_8859_1).lastIndexOf(entry);
  }

  private List<Path> files(String prefix) throws IOException {
    try (Stream<Path> files = Files.walk(node.storage)) {
      return files.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
    }
  }
}
