package io.capstan.server.strong.shard;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Duty;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Shard;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Snapshot transfer to a new replica of the metadata group, whose log has been purged. */
@Timeout(120)
@Tag("slow")
class MetadataRestoreTest {
  @TempDir Path directory;

  @Test
  void aNewReplicaInstallsAMetadataSnapshot() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(directory, "--raft-log-flush-bytes=256KiB");
        TestNode fourth = new TestNode(Files.createDirectory(directory.resolve("n4")))) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      create(nodes, "before");
      for (int number = 1; number <= 3; number++) { // each leader change closes a log segment
        nodes.stop(number);
        nodes.start(number);
        nodes.awaitReady(1, 2, 3);
      }
      create(nodes, "after");
      Await.until(
          "all logs are purged",
          () -> {
            write(nodes);
            return Stream.of(1, 2, 3).noneMatch(number -> hasFirstEntries(nodes.node(number)));
          });

      fourth.start("--node-id=n4", "--initial-nodes=", "--join=127.0.0.1:" + nodes.node(1).port);
      nodes.stop(3);
      change(nodes, Duty.DUTY_LEAVES, "n3", Duty.DUTY_HOLDS, "n4");

      Await.until(
          "n4 has taken the place of n3",
          () -> {
            Shard group = cluster(fourth).getMetadataGroup();
            return group.getNextReplicasCount() == 0
                && Set.copyOf(group.getReplicasList()).equals(Set.of("n1", "n2", "n4"));
          });
      assertFalse(Files.exists(fourth.directory.resolve("metadata-copy")));
      nodes.stop(2); // n4 is needed from now on
      create(nodes, "with-n4");
      Await.until( // a follower may apply an entry after the leader has answered
          "n4 has the keyspaces that n1 has",
          () ->
              cluster(fourth).getKeyspacesList().equals(cluster(nodes.node(1)).getKeyspacesList()));
    }
  }

  private static GetClusterResponse cluster(TestNode node) {
    return node.admin().getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build());
  }

  private static void create(ThreeNodes nodes, String keyspace) {
    CreateKeyspaceRequest request =
        CreateKeyspaceRequest.newBuilder().setName(keyspace).setMode(Mode.MODE_STRONG).build();
    Await.until(
        keyspace + " is created",
        () -> {
          try {
            return nodes.node(1).admin().createKeyspace(request).isInitialized();
          } catch (StatusRuntimeException e) {
            // An earlier attempt may have taken effect without an answer.
            return GrpcErrors.fromStatus(e).failure() == Failure.KEYSPACE_EXISTS;
          }
        });
  }

  private static void change(ThreeNodes nodes, Duty first, String node, Duty second, String other) {
    ChangeNodesRequest request =
        ChangeNodesRequest.newBuilder()
            .addChanges(Change.newBuilder().setId(node).setDuty(first))
            .addChanges(Change.newBuilder().setId(other).setDuty(second))
            .build();
    awaitAnswer(() -> nodes.node(1).admin().changeNodes(request).getMovesCount() > 0);
  }

  private static void write(ThreeNodes nodes) {
    Put put =
        Put.newBuilder()
            .setKey(copyFromUtf8("key"))
            .setValue(copyFromUtf8(" ".repeat(50_000)))
            .build();
    PutRequest request = PutRequest.newBuilder().setHeader(TestNode.HEADER).setPut(put).build();
    awaitAnswer(() ->
        Stream.of(1, 2, 3)
            .anyMatch(number -> isAnswered(() -> nodes.data(number).put(request).isInitialized())));
  }

  private static void awaitAnswer(BooleanSupplier call) {
    Await.until("a call is answered", () -> isAnswered(call));
  }

  private static boolean isAnswered(BooleanSupplier call) {
    try {
      return call.getAsBoolean();
    } catch (StatusRuntimeException notYet) {
      return false;
    }
  }

  private static boolean hasFirstEntries(TestNode node) {
    try (Stream<Path> files = Files.walk(node.directory.resolve("raft"))) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .anyMatch(name -> name.startsWith("log_0-") || name.equals("log_inprogress_0"));
    } catch (IOException | UncheckedIOException changing) {
      return true;
    }
  }
}
