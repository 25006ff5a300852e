package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Whole nodes whose logs, including that of the metadata, end in an invalid record. */
@Timeout(240)
@Tag("slow")
class TornLogsTest {
  @Test
  void aClusterNeedsNoOperatorAndKeepsItsWrites(@TempDir Path directory) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(directory)) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      atLeader(number -> NodeTest.put(nodes.data(number), "k", "v").isInitialized());

      // The other nodes know that n3 had these records, and its rows contain them.
      nodes.stop(3);
      assertTrue(files(nodes, 3, "log_inprogress_").size() >= 2, "the metadata and a shard");
      changeOpenSegments(nodes, 3, log -> Arrays.copyOf(log, log.length - 6));
      nodes.start(3);
      nodes.awaitReady(3);
      Await.until("n3 is a full voter again", () -> files(nodes, 3, "lost-entries").isEmpty());

      IntStream.of(1, 2, 3).forEach(nodes::stop);
      changeOpenSegments(nodes, 1, log -> withBytesAt(log, 1024));
      changeOpenSegments(nodes, 2, log -> withBytesAt(log, 0));
      changeOpenSegments(nodes, 3, log -> withBytesAt(log, 0));
      nodes.start(2);
      String reason = nodes.node(2).page("/ready").body();
      assertTrue(reason.contains("metadata") && reason.contains("log was lost"), reason);
      nodes.start(1, 3);
      nodes.awaitReady(1, 2, 3);
      atLeader(number -> {
        assertEquals("v", NodeTest.get(nodes.data(number), "k").getValue().toStringUtf8());
        return true;
      });
    }
  }

  /** Appends the given number of zeros, and then a sector of other bytes. */
  private static byte[] withBytesAt(byte[] log, int zeros) {
    byte[] longer = Arrays.copyOf(log, log.length + zeros + 512);
    Arrays.fill(longer, log.length + zeros, longer.length, (byte) 0x21);
    return longer;
  }

  private static void changeOpenSegments(ThreeNodes nodes, int number, UnaryOperator<byte[]> change)
      throws IOException {
    for (Path segment : files(nodes, number, "log_inprogress_")) {
      Files.write(segment, change.apply(Files.readAllBytes(segment)));
    }
  }

  private static List<Path> files(ThreeNodes nodes, int number, String prefix) {
    return Stream.of(nodes.node(number).directory.resolve("raft"))
        .flatMap(TornLogsTest::children)
        .flatMap(group -> Stream.concat(children(group), children(group.resolve("current"))))
        .filter(file -> file.getFileName().toString().startsWith(prefix))
        .toList();
  }

  private static Stream<Path> children(Path directory) {
    String[] names = directory.toFile().list();
    return names == null ? Stream.empty() : Stream.of(names).map(directory::resolve);
  }

  private static void atLeader(IntPredicate request) {
    Await.until(
        "a node serves the request",
        () -> IntStream.of(1, 2, 3).anyMatch(number -> succeeds(request, number)));
  }

  private static boolean succeeds(IntPredicate request, int number) {
    try {
      return request.test(number);
    } catch (StatusRuntimeException elsewhere) {
      return false;
    }
  }
}
