package io.capstan.etcd;

import io.capstan.client.CapstanClient;
import io.capstan.server.Node;
import io.capstan.server.Seams;
import io.capstan.server.config.ServerConfig;
import io.capstan.transport.UnusedPorts;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A single node in this process, with a channel to its etcd port. */
final class EtcdNode implements AutoCloseable {
  final int adminPort = UnusedPorts.one();
  final Node node;
  final ManagedChannel channel;

  EtcdNode(Path directory) throws IOException {
    int port = UnusedPorts.one();
    int etcdPort = UnusedPorts.one();
    List<String> flags =
        List.of(
            "--node-id=n1",
            "--cluster-id=tests",
            "--initial-nodes=n1=127.0.0.1:" + port,
            "--directory=" + directory,
            "--port=" + port,
            "--raft-port=" + UnusedPorts.one(),
            "--admin-port=" + adminPort,
            "--etcd-port=" + etcdPort);
    node = new Node(ServerConfig.ofFlags(flags), Seams.system());
    node.start();
    try (CapstanClient client = CapstanClient.builder().seeds("127.0.0.1:" + port).build()) {
      client.connect(Duration.ofSeconds(30));
    }
    channel =
        Grpc.newChannelBuilder("127.0.0.1:" + etcdPort, InsecureChannelCredentials.create())
            .build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    node.close();
  }
}
