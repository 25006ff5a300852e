package io.capstan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.replication.Await;
import io.capstan.v1.AdminGrpc.AdminBlockingStub;
import io.capstan.v1.CompactRequest;
import io.capstan.v1.Compaction;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.KeyValueGrpc.KeyValueBlockingStub;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keyspace sizes and requested compactions on a whole node. */
@Timeout(120)
class CompactionTest {
  // Too little garbage for an automatic compaction to interfere.
  private static final int ROWS = 10;
  private static final int VALUE_BYTES = 20_000;
  private static final double BYTES = ROWS * VALUE_BYTES;

  private final Random random = new Random(1);

  @Test
  void deletedValuesAreReportedAndCompactedAwayInBothModes(@TempDir Path directory)
      throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start();
      AdminBlockingStub admin = node.admin();
      KeyValueBlockingStub data = node.data();
      for (String keyspace : List.of("strong", "eventual")) {
        OperationHeader header = OperationHeader.newBuilder().setKeyspace(keyspace).build();
        for (int i = 0; i < ROWS; i++) {
          byte[] value = new byte[VALUE_BYTES];
          random.nextBytes(value);
          Put.Builder put = Put.newBuilder().setKey(key(i)).setValue(ByteString.copyFrom(value));
          data.put(PutRequest.newBuilder().setHeader(header).setPut(put).build());
        }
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
