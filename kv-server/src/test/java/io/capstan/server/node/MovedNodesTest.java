package io.capstan.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Get;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetRequest;
import io.capstan.v1.Node;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that restart at new addresses with their existing disks. */
@Timeout(180)
@Tag("slow")
class MovedNodesTest {
  @TempDir Path temporary;

  @Test
  void aClusterSurvivesAddressChangesOfOneNodeAndOfAll() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(temporary)) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      write(nodes, "first", 1, 2, 3);

      nodes.stop(3);
      nodes.move(3);
      nodes.start(3);
      awaitAddresses(nodes);
      nodes.stop(1); // the quorum now needs the moved node
      write(nodes, "second", 2, 3);

      nodes.stop(2);
      nodes.stop(3);
      for (int number = 1; number <= 3; number++) {
        nodes.move(number);
      }
      nodes.start(1, 2, 3);
      awaitAddresses(nodes);
      nodes.awaitReady(1, 2, 3);
      write(nodes, "third", 1, 2, 3);
      Await.until(
          "n1 has the write that it missed",
          () -> isAnswered(() -> read(nodes, "second").equals("second")));
    }
  }

  /** Blocks until every node knows all current addresses. */
  private static void awaitAddresses(ThreeNodes nodes) {
    List<String> expected =
        Stream.of(1, 2, 3).map(number -> "127.0.0.1:" + nodes.node(number).port).toList();
    for (int number = 1; number <= 3; number++) {
      TestNode asked = nodes.node(number);
      Await.until(
          "n" + number + " knows all addresses",
          () ->
              isAnswered(() ->
                  asked
                      .admin()
                      .getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build())
                      .getNodesList()
                      .stream()
                      .map(Node::getAddress)
                      .toList()
                      .equals(expected)));
    }
  }

  private static void write(ThreeNodes nodes, String text, Integer... numbers) {
    Put put = Put.newBuilder().setKey(copyFromUtf8(text)).setValue(copyFromUtf8(text)).build();
    PutRequest request = PutRequest.newBuilder().setHeader(TestNode.HEADER).setPut(put).build();
    Await.until(
        text + " is acknowledged",
        () ->
            Stream.of(numbers)
                .anyMatch(
                    number -> isAnswered(() -> nodes.data(number).put(request).isInitialized())));
  }

  private static String read(ThreeNodes nodes, String key) {
    Get get = Get.newBuilder().setKey(copyFromUtf8(key)).build();
    GetRequest request = GetRequest.newBuilder().setHeader(TestNode.HEADER).setGet(get).build();
    return nodes.data(1).get(request).getResult().getValue().toStringUtf8();
  }

  private static boolean isAnswered(BooleanSupplier call) {
    try {
      return call.getAsBoolean();
    } catch (StatusRuntimeException notYet) {
      return false;
    }
  }
}
