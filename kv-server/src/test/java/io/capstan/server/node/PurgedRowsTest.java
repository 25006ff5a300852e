package io.capstan.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRequest;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tombstone GC on real nodes that retain tombstones for only a few seconds. */
@Timeout(180)
@Tag("slow")
class PurgedRowsTest {
  private static final OperationHeader HEADER =
      OperationHeader.newBuilder().setNoForwarding(true).setKeyspace("eventual").build();

  @TempDir private Path directory;

  private static boolean isDeleted(ThreeNodes nodes) {
    try {
      var put = Put.newBuilder().setKey(copyFromUtf8("k")).setValue(copyFromUtf8("v"));
      var delete = Delete.newBuilder().setKey(copyFromUtf8("k"));
      var unused = nodes.data(1).put(PutRequest.newBuilder().setHeader(HEADER).setPut(put).build());
      return nodes
          .data(1)
          .delete(DeleteRequest.newBuilder().setHeader(HEADER).setDelete(delete).build())
          .hasResult();
    } catch (StatusRuntimeException e) {
      return false; // a busy machine
    }
  }

  private static boolean hasRemovedRows(TestNode node) {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("capstan_eventual_purged_rows_total"))
        .anyMatch(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))) > 0);
  }

  @Test
  void aTombstoneIsPurgedOnAllNodes() throws IOException {
    try (ThreeNodes nodes =
        new ThreeNodes(
            directory,
            "--eventual-purge-after=1s",
            "--eventual-purge-start-delay=3s",
            "--eventual-clock-skew-max=500ms")) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      Await.until("a row is deleted", () -> isDeleted(nodes));
      for (int number = 1; number <= 3; number++) {
        TestNode node = nodes.node(number);
        Await.until("n" + number + " has removed it", () -> hasRemovedRows(node));
      }
      var get = GetRequest.newBuilder().setHeader(HEADER);
      get.setGet(Get.newBuilder().setKey(copyFromUtf8("k")));
      assertFalse(nodes.data(2).get(get.build()).getResult().getFound());
    }
  }
}
