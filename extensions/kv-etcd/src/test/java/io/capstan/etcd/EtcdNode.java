package io.capstan.etcd;

import io.capstan.client.CapstanClient;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.etcd.store.Stores;
import io.capstan.server.node.EtcdProvider;
import io.capstan.server.node.EtcdProvider.Backend;
import io.capstan.server.node.EtcdProvider.Settings;
import io.capstan.server.node.Node;
import io.capstan.server.node.Seams;
import io.capstan.server.node.config.ServerConfig;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.transport.UnusedPorts;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A single node in this process, with a channel to its etcd port. */
final class EtcdNode implements AutoCloseable {
  final int port = UnusedPorts.one();
  final int etcdPort = UnusedPorts.one();
  final int adminPort = UnusedPorts.one();
  final Node node;
  final ManagedChannel channel;
  final Settings settings;
  final Backend backend;
  final GrpcMemory memory;

  EtcdNode(Path directory, String... moreFlags) throws IOException {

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
    node =
        new Node(
            ServerConfig.ofFlags(Stream.concat(flags.stream(), Stream.of(moreFlags)).toList()),
            Seams.system());
    node.start();
    settings = new Settings("n1", "127.0.0.1:" + port, etcdPort, "etcd");
    var parts = RecordingProvider.take(etcdPort);
    backend = parts.backend();
    memory = parts.port().memory();
    try (CapstanClient client = CapstanClient.builder().seeds("127.0.0.1:" + port).build()) {
      client.connect(Duration.ofSeconds(30));
    }
    channel =
        Grpc.newChannelBuilder("127.0.0.1:" + etcdPort, InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  /** Returns stores on this node with a budget of their own, and a substitute for the gateway. */
  Stores stores(long budgetBytes, EtcdProvider.Operations gateway) {
    return new Stores(
        settings,
        new Backend(
            gateway,
            backend.access(),
            backend.view(),
            backend.metadata(),
            backend.node(),
            backend.workers()),
        new MemoryBudget(budgetBytes, Duration.ofSeconds(30), backend.workers()));
  }

  @Override
  public void close() {
    channel.shutdownNow();
    node.close();
  }
}
