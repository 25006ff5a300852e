package io.capstan.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.server.storage.rocksdb.CrashedRocks;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A bit flips in a file of EVENTUAL rows that no client reads, on one of three nodes. */
@Tag("slow")
@Timeout(300)
class DamagedFileTest {
  private static final int ROWS = 200;

  /** Allows for a second attempt, in case a peer was slow during the first. */
  private static final Duration REPAIRED_WITHIN = Duration.ofMinutes(2);

  private static final OperationHeader EVENTUAL =
      OperationHeader.newBuilder()
          .setNoForwarding(true)
          .setKeyspace("eventual")
          .setLevel(Level.LEVEL_EVENTUAL)
          .build();

  @TempDir Path directory;

  @Test
  void aCorruptFileIsDetectedAndRepairedAutomatically() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(directory)) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      for (int i = 0; i < ROWS; i++) {
        String key = "key " + i;
        Await.until("all have " + key, () -> putAtQuorumAll(nodes, key));
      }
      nodes.stop(2);
      nodes.start(2); // flushes the write-ahead log to an SST file
      nodes.stop(2);
      CrashedRocks.damageTables(nodes.node(2).directory.resolve("eventual"));
      nodes.start(2);

      assertTrue(
          Poll.system().until(REPAIRED_WITHIN, () -> hasMetric(nodes, "file_repairs_total 1")));
      Await.until("n2 is rebuilt", () -> hasMetric(nodes, "incomplete_boolean 0"));
      nodes.stop(1);
      nodes.stop(3);
      for (int i = 0; i < ROWS; i++) {
        String key = "key " + i;
        Await.until("n2 answers for " + key, () -> readsExpectedValue(nodes, key));
      }
    }
  }

  private static boolean hasMetric(ThreeNodes nodes, String metric) {
    return nodes.node(2).page("/metrics").body().contains("\ncapstan_eventual_" + metric);
  }

  private static boolean putAtQuorumAll(ThreeNodes nodes, String key) {
    var put = Put.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8("value of " + key));
    var header = EVENTUAL.toBuilder().setQuorum(Quorum.QUORUM_ALL);
    try {
      var unused = nodes.data(1).put(PutRequest.newBuilder().setHeader(header).setPut(put).build());
      return true;
    } catch (StatusRuntimeException notYet) {
      return false;
    }
  }

  /** Returns false if the read fails and can be retried. A wrong value fails the test. */
  private static boolean readsExpectedValue(ThreeNodes nodes, String key) {
    try {
      assertEquals("value of " + key, readAtQuorumOne(nodes, key));
      return true;
    } catch (StatusRuntimeException notYet) {
      return false;
    }
  }

  private static String readAtQuorumOne(ThreeNodes nodes, String key) {
    GetRequest request =
        GetRequest.newBuilder()
            .setHeader(EVENTUAL.toBuilder().setQuorum(Quorum.QUORUM_ONE))
            .setGet(Get.newBuilder().setKey(copyFromUtf8(key)))
            .build();
    return nodes.data(2).get(request).getResult().getValue().toStringUtf8();
  }
}
