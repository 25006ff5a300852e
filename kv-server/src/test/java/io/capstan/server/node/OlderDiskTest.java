package io.capstan.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node starts with a copy of its directory that was made before its last writes. */
@Timeout(120)
@Tag("slow")
class OlderDiskTest {
  @TempDir Path temporary;

  @Test
  void aNodeRefusesAStaleDiskButStartsWithTheCurrentOne() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(temporary)) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      Path disk = nodes.node(3).directory;
      Path older = temporary.resolve("older");
      nodes.stop(3);
      copy(disk, older);
      nodes.start(3);
      nodes.awaitReady(3);
      for (int i = 0; i < 50; i++) {
        write(nodes);
      }
      nodes.stop(3);
      Path latest = temporary.resolve("latest");
      Files.move(disk, latest);
      Files.move(older, disk);

      IOException refusal = assertThrows(IOException.class, () -> nodes.start(3));
      assertTrue(refusal.toString().contains("is an outdated copy"), refusal::toString);
      nodes.stop(3);

      Files.move(disk, older);
      Files.move(latest, disk);
      nodes.start(3);
      nodes.awaitReady(3);
    }
  }

  private static void write(ThreeNodes nodes) {
    Put put = Put.newBuilder().setKey(copyFromUtf8("key")).setValue(copyFromUtf8("value")).build();
    PutRequest request = PutRequest.newBuilder().setHeader(TestNode.HEADER).setPut(put).build();
    Await.until(
        "a write is acknowledged",
        () -> Stream.of(1, 2, 3).anyMatch(number -> isAcknowledged(nodes, number, request)));
  }

  private static boolean isAcknowledged(ThreeNodes nodes, int number, PutRequest request) {
    try {
      return nodes.data(number).put(request).isInitialized();
    } catch (StatusRuntimeException elsewhere) {
      return false;
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    List<Path> all;
    try (Stream<Path> tree = Files.walk(from)) {
      all = tree.sorted(Comparator.naturalOrder()).toList();
    }
    for (Path each : all) {
      Files.copy(each, to.resolve(from.relativize(each)));
    }
  }
}
