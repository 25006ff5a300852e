package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.server.node.Node;
import io.capstan.server.node.Seams;
import io.capstan.server.node.config.ServerConfig;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A cluster of one node in this process, with four shards. */
final class OneNode implements AutoCloseable {
  private final Node node;
  final String address;

  private OneNode(Node node, String address) {
    this.node = node;
    this.address = address;
  }

  /** Starts it, and waits until it serves. */
  static OneNode start(Path directory) throws IOException {
    return start(directory, Seams.system());
  }

  static OneNode start(Path directory, Seams seams) throws IOException {
    OneNode node = launch(directory, seams);
    try (Capstan client = Capstan.open(node.address)) {
      client.connect(Duration.ofSeconds(30));
    }
    return node;
  }

  /** Starts the node without waiting until it serves. */
  static OneNode launch(Path directory, Seams seams, String... extraFlags) throws IOException {
    int port = UnusedPorts.one();
    String address = "127.0.0.1:" + port;
    List<String> flags =
        List.of(
            "--node-id=n1",
            "--cluster-id=tests",
            "--initial-nodes=n1=" + address,
            "--directory=" + directory,
            "--port=" + port,
            "--raft-port=" + UnusedPorts.one(),
            "--admin-port=" + UnusedPorts.one(),
            "--strong-shards=4",
            "--eventual-clock-skew-max=1h",
            "--raft-first-election-timeout-min=50ms",
            "--raft-first-election-timeout-max=100ms");
    Node node =
        new Node(
            ServerConfig.ofFlags(Stream.concat(flags.stream(), Stream.of(extraFlags)).toList()),
            seams);
    node.start();
    return new OneNode(node, address);
  }

  /** Makes a keyspace with hash tags. */
  void createTagged(String keyspace) {
    try (CapstanClient operator = CapstanClient.builder().seeds(address).build()) {
      operator
          .admin()
          .createTaggedKeyspace(keyspace, KeyspaceOptions.getDefaultInstance())
          .toCompletableFuture()
          .join();
    }
  }

  /** Makes a keyspace that keeps all its history, at any cluster. */
  static void createWithHistory(String address, String keyspace, boolean hashTags) {
    createWithHistory(CapstanClient.builder().seeds(address), keyspace, hashTags);
  }

  static void createWithHistory(CapstanClient.Builder client, String keyspace, boolean hashTags) {
    try (CapstanClient operator = client.build()) {
      Retention all = Retention.getDefaultInstance();
      Await.until(
          "all members know of histories",
          () ->
              operator
                  .admin()
                  .createHistoryKeyspace(
                      keyspace, all, hashTags, KeyspaceOptions.getDefaultInstance())
                  .handle(
                      (made, failure) ->
                          made != null
                              || Failures.isFor(io.capstan.error.Failure.KEYSPACE_EXISTS, failure))
                  .toCompletableFuture()
                  .join());
    }
  }

  @Override
  public void close() {
    node.close();
  }
}
