package io.capstan.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRequest;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyValueGrpc.KeyValueBlockingStub;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster in which one node has lost acknowledged rows of EVENTUAL keyspaces. */
@Timeout(120)
@Tag("slow")
class LostRowsTest {
  private static final OperationHeader MAJORITY =
      OperationHeader.newBuilder()
          .setNoForwarding(true)
          .setKeyspace("eventual")
          .setLevel(Level.LEVEL_EVENTUAL)
          .setQuorum(Quorum.QUORUM_MAJORITY)
          .build();

  private static final String ACCEPT = "eventual-accept-loss=";

  @TempDir Path directory;
  private ThreeNodes nodes;

  @BeforeEach
  void create() throws IOException {
    nodes = new ThreeNodes(directory);
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  private TestNode node(int number) {
    return nodes.node(number);
  }

  private KeyValueBlockingStub data(int number) {
    return nodes.data(number);
  }

  private void put(int at, String key, String value) {
    var put = Put.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
    PutRequest request = PutRequest.newBuilder().setHeader(MAJORITY).setPut(put).build();
    awaitAnswer("the put of " + key, () -> data(at).put(request).isInitialized());
  }

  private void delete(int at, String key) {
    var delete = Delete.newBuilder().setKey(copyFromUtf8(key));
    var request = DeleteRequest.newBuilder().setHeader(MAJORITY).setDelete(delete).build();
    awaitAnswer("the delete of " + key, () -> data(at).delete(request).isInitialized());
  }

  private static void awaitAnswer(String what, BooleanSupplier call) {
    Await.until(
        what + " is answered",
        () -> {
          try {
            return call.getAsBoolean();
          } catch (StatusRuntimeException notYet) {
            return false;
          }
        });
  }

  private GetResult get(int at, String key) {
    var get = Get.newBuilder().setKey(copyFromUtf8(key));
    return data(at)
        .get(GetRequest.newBuilder().setHeader(MAJORITY).setGet(get).build())
        .getResult();
  }

  private String read(int at, String key) {
    try {
      GetResult result = get(at, key);
      return result.getFound() ? result.getValue().toStringUtf8() : "no such row";
    } catch (StatusRuntimeException e) {
      return GrpcErrors.fromStatus(e).failure().name();
    }
  }

  /** Writes rows to n1 and n2 while n3 is down. On n2, they are only in the write-ahead log. */
  private void writeWithoutTheThird() throws IOException {
    nodes.start(1, 2, 3);
    nodes.awaitReady(1, 2, 3);
    put(1, "deleted", "old");
    Await.until("all replicas have the row", () -> read(3, "deleted").equals("old"));
    nodes.stop(3);
    Await.until("the remaining nodes serve reads", () -> read(1, "deleted").equals("old"));
    put(1, "row", "new");
    delete(1, "deleted");
    nodes.stop(1);
    nodes.stop(2);
  }

  private static List<Path> files(Path directory, String ending) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().endsWith(ending))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  private Path log(int number) throws IOException {
    return files(node(number).directory.resolve("eventual"), ".log").get(0);
  }

  @Test
  void aReplicaWithATruncatedLogCountsInNoQuorumUntilRebuilt() throws IOException {
    writeWithoutTheThird();
    try (FileChannel log = FileChannel.open(log(2), StandardOpenOption.WRITE)) {
      log.truncate(0);
    }
    nodes.start(2, 3);
    Await.until("n3 answers", () -> node(3).page("/health").statusCode() == 200);
    Await.until("they see each other", () -> !read(3, "other").equals("EPOCH_STALE"));
    assertEquals(Failure.UNAVAILABLE.name(), read(3, "row"));
    assertEquals(Failure.UNAVAILABLE.name(), read(2, "deleted"));
    Await.until(
        "n2 reports the loss",
        () -> node(2).page("/ready").body().contains("has lost rows of EVENTUAL keyspaces"));
    nodes.start(1);
    nodes.awaitReady(1, 2, 3);
    nodes.stop(1);
    Await.until("n2 has the row", () -> read(3, "row").equals("new"));
    awaitAnswer(
        "the get of deleted",
        () -> {
          assertFalse(get(2, "deleted").getFound());
          return true;
        });
  }

  @Test
  void aSingleNodeServesAgainOnceTheOperatorAcceptsTheLoss() throws IOException {
    TestNode alone = node(1);
    alone.start("--timeout-drain=0").close();
    Files.move(alone.directory.resolve("eventual"), directory.resolve("away"));
    String advice;
    try (Node node = new Node(alone.config("--timeout-request-max=2s"), Seams.system())) {
      node.start();
      Await.until(
          "the node reports how to accept the loss",
          () -> alone.page("/ready").body().contains(ACCEPT));
      // On a busy machine, the first requests may time out.
      Await.until(
          "the node refuses reads", () -> read(1, "row").equals(Failure.UNAVAILABLE.name()));
      advice = alone.page("/ready").body();
    }
    int id = advice.indexOf(ACCEPT) + ACCEPT.length();
    alone.start("--" + ACCEPT + advice.substring(id, id + 8));
    assertEquals("no such row", read(1, "row"));
  }
}
