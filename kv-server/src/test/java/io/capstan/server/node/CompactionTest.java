package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AdminGrpc.AdminBlockingStub;
import io.capstan.v1.CompactRequest;
import io.capstan.v1.Compaction;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.KeyValueGrpc.KeyValueBlockingStub;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keyspace sizes and compactions on a whole node. */
@Timeout(120)
class CompactionTest {
  // Too little garbage for an automatic compaction to interfere.
  private static final int ROWS = 10;
  private static final int VALUE_BYTES = 20_000;
  private static final double BYTES = ROWS * VALUE_BYTES;

  private final Random random = new Random(1);

  @Test
  @Tag("slow")
  void deletedValuesAreReportedAndCompactedAwayInBothModes(@TempDir Path directory)
      throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start();
      AdminBlockingStub admin = node.admin();
      KeyValueBlockingStub data = node.data();
      for (String keyspace : List.of("strong", "eventual")) {
        OperationHeader header = OperationHeader.newBuilder().setKeyspace(keyspace).build();
        putRows(data, keyspace, VALUE_BYTES, 0);
        compact(admin, "");
        assertEquals(BYTES, (double) space(admin, keyspace).getLiveBytes(), BYTES / 5);

        for (int i = 0; i < ROWS; i++) {
          Delete.Builder delete = Delete.newBuilder().setKey(key(i));
          data.delete(DeleteRequest.newBuilder().setHeader(header).setDelete(delete).build());
        }
        assertEquals(BYTES, (double) space(admin, keyspace).getReclaimableBytes(), BYTES / 5);
        String gauge = "capstan_keyspace_reclaimable_bytes{keyspace=\"" + keyspace + "\"} ";
        String metrics = node.page("/metrics").body();
        assertTrue(metrics.contains(gauge) && !metrics.contains(gauge + "0.0"), metrics);

        Compaction done = compact(admin, keyspace);
        assertTrue(done.getBytesAfter() < done.getBytesBefore() / 10, done::toString);
        assertEquals(0, space(admin, keyspace).getReclaimableBytes());
      }
    }
  }

  @Test
  @Tag("slow")
  void expiredAndDroppedRowsLeaveTheDiskWithoutFurtherWrites(@TempDir Path directory)
      throws IOException {
    int valueBytes = 800_000;
    long keyspaceBytes = (long) ROWS * valueBytes;
    try (TestNode node = new TestNode(directory)) {
      node.start();
      AdminBlockingStub admin = node.admin();
      KeyValueBlockingStub data = node.data();
      putRows(data, "strong", valueBytes, 0);
      putRows(data, "eventual", valueBytes, 0);
      compact(admin, ""); // Flushes the memtables.
      assertTrue(rowFileBytes(directory.toFile()) >= 2 * keyspaceBytes);

      // The TTL is set only now, so that no row can expire before the measurement.
      putRows(data, "strong", valueBytes, 1);
      admin.dropKeyspace(DropKeyspaceRequest.newBuilder().setName("eventual").build());
      Await.until(
          "the space of both keyspaces is free",
          () -> rowFileBytes(directory.toFile()) < keyspaceBytes / 4);
    }
  }

  private void putRows(KeyValueBlockingStub data, String keyspace, int valueBytes, long ttlMillis) {
    OperationHeader header = OperationHeader.newBuilder().setKeyspace(keyspace).build();
    for (int i = 0; i < ROWS; i++) {
      byte[] value = new byte[valueBytes];
      random.nextBytes(value);
      Put.Builder put =
          Put.newBuilder()
              .setKey(key(i))
              .setValue(ByteString.copyFrom(value))
              .setTtlMillis(ttlMillis);
      data.put(PutRequest.newBuilder().setHeader(header).setPut(put).build());
    }
  }

  /** Returns the size of RocksDB's tables and write-ahead logs. A vanished file counts as empty. */
  private static long rowFileBytes(File file) {
    File[] children = file.listFiles();
    if (children != null) {
      return Arrays.stream(children).mapToLong(CompactionTest::rowFileBytes).sum();
    }
    return file.getName().matches("[0-9]+[.](sst|blob|log)") ? file.length() : 0;
  }

  private static ByteString key(int i) {
    return ByteString.copyFromUtf8("key " + i);
  }

  private static GetNodeStatusResponse status(AdminBlockingStub admin) {
    return admin.getNodeStatus(GetNodeStatusRequest.newBuilder().setSpace(true).build());
  }

  private static KeyspaceSpace space(AdminBlockingStub admin, String keyspace) {
    return status(admin).getSpace().getKeyspacesList().stream()
        .filter(space -> space.getKeyspace().equals(keyspace))
        .findFirst()
        .orElseThrow();
  }

  private static Compaction compact(AdminBlockingStub admin, String keyspace) {
    Compaction started = admin.compact(CompactRequest.newBuilder().setKeyspace(keyspace).build());
    Await.until("the compaction ends", () -> !status(admin).getCompaction().getRunning());
    Compaction done = status(admin).getCompaction();
    assertEquals(started.getId(), done.getId());
    assertEquals("", done.getFailure());
    return done;
  }
}
