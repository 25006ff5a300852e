package io.capstan.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.transport.UnusedPorts;
import io.etcd.jetcd.api.KVGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class EtcdFollowerReadsTest {
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void disconnect() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @Test
  void everyReplicaServesTheLatestWriteWithoutForwarding(@TempDir Path directory)
      throws IOException {
    try (var cluster = new ThreeNodes(directory, "--timeout-request-max=30s")) {
      start(cluster);
      for (int i = 0; i < 30; i++) {
        assertReadEverywhere(put(i % 3));
      }
      Await.untilPollingSlowly(
          "no node forwards a read",
          () -> {
            long revision = put(0);
            List<String> before = forwarded(cluster);
            assertEquals(3, before.size());
            assertReadEverywhere(revision);
            return before.equals(forwarded(cluster));
          });
    }
  }

  private void start(ThreeNodes cluster) throws IOException {
    for (int node = 1; node <= 3; node++) {
      int port = UnusedPorts.one();
      cluster.start(node, Seams.system(), "--etcd-port=" + port);
      channels.add(
          Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create()).build());
    }
    cluster.awaitReady(1, 2, 3);
  }

  private long put(int channel) {
    return KVGrpc.newBlockingStub(channels.get(channel))
        .put(Requests.put("k", 1).build())
        .getHeader()
        .getRevision();
  }

  private void assertReadEverywhere(long revision) {
    for (ManagedChannel channel : channels) {
      var read = KVGrpc.newBlockingStub(channel).range(Requests.range("k").clearRangeEnd().build());
      assertEquals(revision, read.getKvs(0).getModRevision());
    }
  }

  private static List<String> forwarded(ThreeNodes cluster) {
    return cluster.running().stream()
        .sorted()
        .flatMap(node -> cluster.node(node).page("/metrics").body().lines())
        .filter(line -> line.startsWith("capstan_request") && line.contains("_forwarded"))
        .toList();
  }
}
