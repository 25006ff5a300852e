package io.capstan.server.strong.shard;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.node.Seams;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.CrashedRocks;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FullDisk;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.AdminGrpc.AdminBlockingStub;
import io.capstan.v1.DigestRequest;
import io.capstan.v1.DigestResponse;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.MarkRequest;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Snapshot transfer to a replica that is lagging, divergent or corrupt. */
@Timeout(120)
@Tag("slow")
class ShardRestoreTest {
  private static final OperationHeader LOCAL =
      OperationHeader.newBuilder()
          .setNoForwarding(true)
          .setKeyspace("strong")
          .setLevel(Level.LEVEL_EVENTUAL)
          .build();

  @TempDir Path directory;
  private ThreeNodes nodes;
  private int written;
  private int keyCount = 50;

  @BeforeEach
  void start() throws IOException {
    nodes =
        new ThreeNodes(
            directory,
            "--raft-log-flush-bytes=256KiB",
            "--raft-log-bytes-max=256KiB",
            "--raft-check-interval=1s");
    nodes.start(1, 2, 3);
    nodes.awaitReady(1, 2, 3);
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  @Test
  void aReplicaBehindThePurgedLogCatchesUpFromASnapshot() throws IOException {
    write(10);
    nodes.stop(3);
    writeUntilPurged();

    nodes.start(3);

    awaitLast(3);
    nodes.awaitReady(3);
    assertEquals(1, digests().size());
    write(1);
    awaitLast(3);
    assertEquals(List.of(), copies(3));

    nodes.stop(3);
    write(1);
    nodes.start(3);
    awaitLast(3);
    assertEquals(1, digests().size());
  }

  @Test
  void aReplicaWithoutRoomForItsSnapshotIsUnreadyUntilSpaceIsFreed() throws IOException {
    nodes.stop(3);
    writeUntilPurged();
    FullDisk disk = new FullDisk();
    disk.leave(40);
    nodes.start(3, Seams.system().withFiles(disk));
    Await.until(
        "n3 asks for space",
        () -> nodes.node(3).page("/ready").body().contains("free space or enlarge the disk"));

    disk.empty();
    awaitLast(3);
    nodes.awaitReady(3);
  }

  @Test
  void theRemainingMajorityServesWritesIfASnapshotsSourceIsLost() throws IOException {
    nodes.close();
    nodes =
        new ThreeNodes(
            Files.createDirectory(directory.resolve("throttled")),
            "--raft-log-flush-bytes=256KiB",
            "--raft-log-bytes-max=256KiB",
            "--storage-background-rate=2MiB");
    nodes.start(1, 2, 3);
    nodes.awaitReady(1, 2, 3);
    nodes.stop(3);
    keyCount = 500;
    write(keyCount);
    writeUntilPurged();
    nodes.start(3);
    Await.until("n3 fetches a snapshot", () -> isPositive("cluster_copied_bytes_total"));

    nodes.stop(copies(1).isEmpty() ? 2 : 1);

    write(1);
    awaitLast(3);
  }

  @Test
  void aDivergentReplicaIsReplacedFromASnapshot() throws IOException {
    write(10);
    awaitLast(3);
    nodes.stop(3);
    alterRows(nodes.node(3).directory.resolve("strong"));

    nodes.start(3);

    Await.until(
        "n3 reports its divergence",
        () -> nodes.node(3).page("/metrics").body().contains("differing_replicas_total 1.0"));
    nodes.awaitReady(1, 2, 3);
    assertEquals(1, digests().size());
    write(1);
    awaitLast(3);
  }

  @Test
  void aReplicaWithACorruptBlockIsReportedAndReplaced() throws IOException {
    write(50);
    awaitLast(3);
    nodes.stop(3);
    corruptBlock(nodes.node(3).directory.resolve("strong"));

    nodes.start(3);

    Await.until("n3 reports the read error", () -> isPositive("raft_unreadable_replicas_total"));
    Await.until("n3 fetches a snapshot", () -> isPositive("cluster_copied_bytes_total"));
    nodes.awaitReady(1, 2, 3);
    write(1);
    awaitLast(3);
    assertEquals(1, digests().size());
    assertTrue(isPositive("raft_damaged_boolean"), "the file also has the metadata, so it remains");
  }

  /** Compacts the store first, so that no automatic compaction finds the block before the check. */
  private static void corruptBlock(Path store) throws IOException {
    try (RowStore rows = RocksRowStore.open(store, RocksOptions.STRONG)) {
      var all = new RowStore.KeyRange(new byte[] {0}, new byte[] {-1});
      assertTrue(rows.space().compact(List.of(all), () -> Long.MAX_VALUE, bytes -> {}));
    }
    CrashedRocks.damageLargestTable(store);
  }

  private boolean isPositive(String metric) {
    return nodes
        .node(3)
        .page("/metrics")
        .body()
        .lines()
        .anyMatch(line -> line.matches("capstan_" + metric + " [1-9].*"));
  }

  /** Changes the stored values, as a faulty disk or a bug might. */
  private static void alterRows(Path store) {
    ShardKeys keys = new ShardKeys(0);
    try (RowStore rows = RocksRowStore.open(store, RocksOptions.STRONG)) {
      RowStore.Batch altered = new RowStore.Batch();
      try (RowStore.View view = rows.snapshot()) {
        for (RowStore.Entry entry : view.entries(rowsOf(view, keys), PageLimit.FIRST)) {
          Row row = RowCodec.decode(entry.key(), entry.value());
          Row other =
              new Row(row.flags(), row.expiryMillis(), row.version(), copyFromUtf8("altered"));
          altered.put(entry.key(), RowCodec.encode(entry.key(), other));
        }
      }
      rows.write(altered);
    }
  }

  private static RowKey rowsOf(RowStore.View view, ShardKeys keys) {
    return ShardContents.prefixes(view, keys).get(0);
  }

  private void write(int rows) {
    for (int i = 0; i < rows; i++) {
      written++;
      Put.Builder put =
          Put.newBuilder().setKey(copyFromUtf8("k" + written % keyCount)).setValue(value(written));
      PutRequest request = PutRequest.newBuilder().setHeader(TestNode.HEADER).setPut(put).build();
      Await.until("a put is answered", () -> isPut(request));
    }
  }

  private boolean isPut(PutRequest request) {
    for (int at : nodes.running()) {
      try {
        var unused = nodes.data(at).put(request);
        return true;
      } catch (StatusRuntimeException notLeader) {
        // Another node is the leader, or none has been elected yet.
      }
    }
    return false;
  }

  private static ByteString value(int number) {
    return copyFromUtf8(number + " ".repeat(20_000));
  }

  private void writeUntilPurged() {
    Await.until(
        "the logs are purged",
        () -> {
          write(20);
          return Stream.of(1, 2).allMatch(number -> !hasFirstSegment(number));
        });
  }

  private boolean hasFirstSegment(int number) {
    try (Stream<Path> files = Files.walk(nodes.node(number).directory.resolve("raft"))) {
      // The metadata group also has a first segment.
      return files
              .filter(file -> file.getFileName().toString().matches("log_0-.*|log_.*_0"))
              .count()
          > 1;
    } catch (IOException | UncheckedIOException changing) {
      return true;
    }
  }

  private void awaitLast(int number) {
    ByteString last = value(written);
    Await.until("n" + number + " has the last row", () -> read(number).equals(last));
  }

  private ByteString read(int number) {
    Get.Builder get = Get.newBuilder().setKey(copyFromUtf8("k" + written % keyCount));
    try {
      GetResult result =
          nodes
              .data(number)
              .get(GetRequest.newBuilder().setHeader(LOCAL).setGet(get).build())
              .getResult();
      return result.getValue();
    } catch (StatusRuntimeException notYet) {
      return ByteString.EMPTY;
    }
  }

  /** Returns the distinct digests of all replicas at one log position. */
  private Set<ByteString> digests() {
    DigestRequest request = DigestRequest.newBuilder().setNonce(written).build();
    List<Iterator<DigestResponse>> answers =
        Stream.of(1, 2, 3).map(number -> admin(number).digest(request)).toList();
    answers.forEach(Iterator::next); // they wait for the mark
    for (int number = 1; number <= 3; number++) {
      var unused = admin(number).mark(MarkRequest.newBuilder().setNonce(written).build());
    }
    Set<ByteString> digests = new HashSet<>();
    for (Iterator<DigestResponse> answer : answers) {
      answer.forEachRemaining(each -> {
        if (each.hasDigest()) {
          digests.add(each.getDigest().getSha256());
        }
      });
    }
    return digests;
  }

  private AdminBlockingStub admin(int number) {
    return nodes.node(number).admin();
  }

  private List<Path> copies(int number) throws IOException {
    Path copies = nodes.node(number).directory.resolve("copies");
    try (Stream<Path> files = Files.list(copies)) {
      return files.toList();
    }
  }
}
