package io.capstan.etcd.extreme;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;
import io.capstan.v1.GetRequest;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Bursts of small requests that each copy a large row, against a node with a small heap. */
@Tag("slow")
@Tag("extreme")
class TouchBurstTest {
  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void theNodeSurvivesManyTouchesOfALargeRow(@TempDir Path directory) throws Exception {
    try (var node = new SmallNode(directory)) {
      node.fill();
      for (String keyspace : List.of("strong", "history")) {
        String target =
            "/v1/keyspaces/%s/touch/%s?forever=true".formatted(keyspace, SmallNode.key(0));
        String request = ExtremeHttp.request("POST", target, "", "");
        ByteString before = version(node, keyspace);
        Set<String> problems = RawClient.send(node.adminPort, request, 300, false);
        assertEquals(List.of(), node.memoryErrors(), keyspace);
        assertEquals(Set.of(), problems, keyspace);
        assertNotEquals(before, version(node, keyspace), "no touch was applied in " + keyspace);
      }
    }
  }

  private static ByteString version(SmallNode node, String keyspace) {
    var request = GetRequest.newBuilder();
    request.getHeaderBuilder().setKeyspace(keyspace).setLevel(Level.LEVEL_STRONG);
    request.getGetBuilder().setKey(ByteString.copyFromUtf8(SmallNode.key(0)));
    ManagedChannel channel = SmallNode.connect(node.dataPort);
    try {
      return KeyValueGrpc.newBlockingStub(channel).get(request.build()).getResult().getVersion();
    } finally {
      channel.shutdownNow();
    }
  }
}
