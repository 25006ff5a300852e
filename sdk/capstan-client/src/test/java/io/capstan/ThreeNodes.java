package io.capstan;

import io.capstan.server.node.Node;
import io.capstan.server.node.Seams;
import io.capstan.server.node.config.ServerConfig;
import io.capstan.transport.UnusedPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A cluster of three nodes in this process, with one shard. */
final class ThreeNodes implements AutoCloseable {
  private static final List<String> IDS = List.of("n1", "n2", "n3");

  private final List<Node> nodes = new ArrayList<>();
  private final List<Node> stopped = new ArrayList<>();
  private final List<ServerConfig> configs = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();
  final List<String> addresses = IDS.stream().map(id -> "127.0.0.1:" + UnusedPorts.one()).toList();

  /**
   * Starts them, and waits until each reaches the others' replicas.
   *
   * @param settings of all nodes
   */
  static ThreeNodes start(Path directory, String... settings) throws IOException {
    ThreeNodes cluster = new ThreeNodes();
    List<Integer> adminPorts = new ArrayList<>();
    for (int i = 0; i < IDS.size(); i++) {
      adminPorts.add(UnusedPorts.one());
      cluster.start(i, adminPorts.get(i), directory, settings);
    }
    for (int port : adminPorts) {
      Await.until(
          "the node reaches the replicas of both others",
          () -> cluster.metrics(port).contains("capstan_eventual_reachable_peers 2"));
    }
    return cluster;
  }

  private void start(int i, int adminPort, Path directory, String... settings) throws IOException {
    String initial =
        Stream.of(0, 1, 2)
            .map(each -> IDS.get(each) + "=" + addresses.get(each))
            .collect(Collectors.joining(","));
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--node-id=" + IDS.get(i),
                "--cluster-id=tests",
                "--initial-nodes=" + initial,
                "--directory=" + directory.resolve(IDS.get(i)),
                "--port=" + addresses.get(i).substring("127.0.0.1:".length()),
                "--raft-port=" + UnusedPorts.one(),
                "--admin-port=" + adminPort));
    flags.addAll(List.of(settings));
    configs.add(ServerConfig.ofFlags(flags));
    Node node = new Node(configs.get(i), Seams.system());
    nodes.add(node);
    node.start();
  }

  private String metrics(int adminPort) {
    URI page = URI.create("http://127.0.0.1:" + adminPort + "/metrics");
    try {
      return http.send(HttpRequest.newBuilder(page).build(), BodyHandlers.ofString()).body();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Stops a node, by its place in {@link #addresses}. */
  void stop(int place) {
    nodes.get(place).close();
    stopped.add(nodes.get(place));
  }

  /** Starts a stopped node again, without waiting until it is ready. */
  void restart(int place) throws IOException {
    nodes.set(place, new Node(configs.get(place), Seams.system()));
    nodes.get(place).start();
  }

  @Override
  public void close() {
    nodes.stream().filter(node -> !stopped.contains(node)).forEach(Node::close);
  }
}
