package io.capstan.server.eventual.merkle;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.StoreFingerprint;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restarts a cluster whose nodes have saved their Merkle trees. */
@Tag("slow")
@Timeout(300)
class CleanRestartTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final OperationHeader ALL =
      OperationHeader.newBuilder().setKeyspace("eventual").setQuorum(Quorum.QUORUM_ALL).build();

  @TempDir Path directory;

  @Test
  void aStoppedNodeLeavesCurrentTreesAndConfirmsReadsAfterItsStart() throws IOException {
    try (ThreeNodes nodes = ThreeNodes.serving(directory)) {
      var put =
          PutRequest.newBuilder().setHeader(ALL).setPut(Put.newBuilder().setKey(KEY).setValue(KEY));
      awaitResponse(() -> nodes.data(1).put(put.build()).isInitialized());
      awaitConfirmedRead(nodes);
      nodes.stop(1);

      Path root = nodes.node(1).directory;
      TreeFile file =
          new TreeFile(
              FileOps.system(),
              root,
              () -> StoreFingerprint.of(root.resolve("eventual")),
              () -> Instant.EPOCH,
              () -> 0);
      assertEquals(
          1, file.read().values().stream().mapToLong(live -> live.tree.total().rows()).sum());

      nodes.start(1);
      nodes.awaitReady(1);
      awaitConfirmedRead(nodes);
    }
  }

  private static void awaitConfirmedRead(ThreeNodes nodes) {
    var get = GetRequest.newBuilder().setHeader(ALL).setGet(Get.newBuilder().setKey(KEY)).build();
    awaitResponse(() -> {
      assertEquals(KEY, nodes.data(1).get(get).getResult().getValue());
      return nodes
          .node(1)
          .page("/metrics")
          .body()
          .lines()
          .anyMatch(line -> line.matches("capstan_eventual_reads_confirmed_total\\S* [1-9].*"));
    });
  }

  private static void awaitResponse(BooleanSupplier call) {
    Await.until(
        "the expected response",
        () -> {
          try {
            return call.getAsBoolean();
          } catch (StatusRuntimeException notYet) {
            return false;
          }
        });
  }
}
