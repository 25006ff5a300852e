package io.capstan.etcd;

import io.capstan.server.node.Node;
import io.capstan.server.node.Seams;
import io.capstan.server.node.config.ServerConfig;
import io.capstan.transport.UnusedPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The first node of a cluster, in this process. It may use TLS, and need not become ready. */
final class PortNode implements AutoCloseable {
  final String address;
  final String etcdAddress;
  private final Node node;

  PortNode(Path directory, int members, List<String> moreFlags) throws IOException {
    int port = UnusedPorts.one();
    int etcdPort = UnusedPorts.one();
    address = "127.0.0.1:" + port;
    etcdAddress = "127.0.0.1:" + etcdPort;
    String others =
        IntStream.rangeClosed(2, members)
            .mapToObj(i -> ",n" + i + "=127.0.0.1:" + UnusedPorts.one())
            .collect(Collectors.joining());
    List<String> flags = new ArrayList<>(moreFlags);
    Collections.addAll(
        flags,
        "--node-id=n1",
        "--cluster-id=tests",
        "--initial-nodes=n1=" + address + others,
        "--directory=" + directory,
        "--port=" + port,
        "--raft-port=" + UnusedPorts.one(),
        "--admin-port=" + UnusedPorts.one(),
        "--etcd-port=" + etcdPort);
    node = new Node(ServerConfig.ofFlags(flags), Seams.system());
    node.start();
  }

  @Override
  public void close() {
    node.close();
  }
}
