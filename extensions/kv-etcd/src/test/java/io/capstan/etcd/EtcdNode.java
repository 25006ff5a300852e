package io.capstan.etcd;

import io.capstan.etcd.store.MemoryBudget;
import io.capstan.etcd.store.Stores;
import io.capstan.server.node.EtcdProvider;
import io.capstan.server.node.EtcdProvider.Backend;
import io.capstan.server.node.EtcdProvider.Settings;
import io.capstan.server.node.Node;
import io.capstan.server.testing.TestNode;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.transport.UnusedPorts;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * A running {@link TestNode}, with a channel to its etcd port and the components behind that port.
 */
final class EtcdNode implements AutoCloseable {
  final int port;
  final int adminPort;
  final int etcdPort = UnusedPorts.one();
  final Node node;
  final ManagedChannel channel;
  final Settings settings;
  final Backend backend;
  final GrpcMemory memory;

  EtcdNode(Path directory, String... flags) throws IOException {
    TestNode server = new TestNode(directory);
    port = server.port;
    adminPort = server.adminPort;
    node =
        server.start(
            Stream.concat(Stream.of("--etcd-port=" + etcdPort), Stream.of(flags))
                .toArray(String[]::new));
    settings = new Settings("n1", server.address, etcdPort, "etcd");
    var parts = RecordingProvider.take(etcdPort);
    backend = parts.backend();
    memory = parts.port().memory();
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
