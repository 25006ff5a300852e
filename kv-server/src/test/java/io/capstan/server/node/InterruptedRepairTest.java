package io.capstan.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.server.testing.TestNode;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The start of a node that was killed while it repaired a block without rows. */
@Timeout(120)
@Tag("slow")
class InterruptedRepairTest {
  @Test
  void aKillBetweenTheTwoRenamesLosesNothing(@TempDir Path directory) throws IOException {
    var header =
        OperationHeader.newBuilder().setKeyspace("eventual").setLevel(Level.LEVEL_EVENTUAL);
    var put = Put.newBuilder().setKey(copyFromUtf8("key")).setValue(copyFromUtf8("value"));
    try (TestNode node = new TestNode(directory)) {
      node.start("--timeout-drain=0");
      var unused = node.data().put(PutRequest.newBuilder().setHeader(header).setPut(put).build());
      node.stop();
      Path root = node.directory;
      Files.move(root.resolve("eventual"), root.resolve("eventual.salvage-new.tmp"));
      Files.createDirectory(root.resolve("eventual.salvage-old.tmp"));

      node.launch(Seams.system(), "--timeout-drain=0");

      assertFalse(Files.exists(root.resolve("eventual.lost")));
      node.awaitReady();
      var get =
          GetRequest.newBuilder().setHeader(header).setGet(Get.newBuilder().setKey(put.getKey()));
      assertEquals(put.getValue(), node.data().get(get.build()).getResult().getValue());
    }
  }
}
