package io.capstan.server.testing;

import io.capstan.runtime.Threads;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.node.Node;
import io.capstan.server.node.Seams;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.OperationHeader;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A node in this process, on free ports, in a directory that outlives it. It is the only member of
 * its cluster unless flags say otherwise. Not thread-safe.
 */
public final class TestNode implements AutoCloseable {
  public static final String CLUSTER = "demo";
  public static final OperationHeader HEADER =
      OperationHeader.newBuilder().setNoForwarding(true).setKeyspace("strong").build();

  public final Path directory;
  public final int port = UnusedPorts.one();
  public final int raftPort = UnusedPorts.one();
  public final int adminPort = UnusedPorts.one();
  public final String address = "127.0.0.1:" + port;
  private final List<PlaintextChannels> channels = new ArrayList<>();
  private final List<Node> started = new ArrayList<>();
  private @Nullable HttpClient http;

  /** Chooses the ports, without starting the node. */
  public TestNode(Path directory) {
    this.directory = directory;
  }

  /** Returns the node's command line. Later flags replace earlier ones of the same name. */
  public List<String> flags(String... flags) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--node-id=n1",
                "--cluster-id=" + CLUSTER,
                "--initial-nodes=n1=" + address,
                "--directory=" + directory,
                "--port=" + port,
                "--raft-port=" + raftPort,
                "--admin-port=" + adminPort,
                "--raft-first-election-timeout-min=50ms",
                "--raft-first-election-timeout-max=100ms"));
    for (String flag : flags) {
      String name = flag.substring(0, flag.indexOf('=') + 1);
      all.removeIf(other -> other.startsWith(name));
      all.add(flag);
    }
    return all;
  }

  public ServerConfig config(String... flags) {
    return ServerConfig.ofFlags(flags(flags));
  }

  /** Starts the node without waiting until it is ready. */
  public Node launch(Seams seams, String... flags) throws IOException {
    Node node = new Node(config(flags), seams);
    started.add(node);
    node.start();
    return node;
  }

  /** Starts the node, and blocks until it is ready. */
  public Node start(Seams seams, String... flags) throws IOException {
    Node node = launch(seams, flags);
    awaitReady();
    return node;
  }

  public Node start(String... flags) throws IOException {
    return start(Seams.system(), flags);
  }

  /** Blocks until the node, which must not use TLS, is ready. A long poll leaves it the CPU. */
  public void awaitReady() {
    var request = GetNodeStatusRequest.newBuilder().setAwaitReady(true).build();
    try (var probe = new PlaintextChannels(1)) {
      var admin = AdminGrpc.newBlockingStub(probe.open(address)).withWaitForReady();
      Await.until(
          "the node in " + directory + " is ready",
          () -> admin.withDeadlineAfter(Await.LONGEST).getNodeStatus(request).getReady());
    }
  }

  /** Opens a channel, which stays open until {@link #close}. */
  public ManagedChannel channel() {
    PlaintextChannels factory = new PlaintextChannels(1);
    channels.add(factory);
    return factory.open(address);
  }

  public KeyValueGrpc.KeyValueBlockingStub data() {
    return KeyValueGrpc.newBlockingStub(channel());
  }

  public AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(channel());
  }

  /** Sends a GET request to the admin port. */
  public HttpResponse<String> page(String path) {
    if (http == null) {
      http = HttpClient.newHttpClient(); // Loads the JDK's trust store, which most tests can skip.
    }
    URI uri = URI.create("http://127.0.0.1:" + adminPort + path);
    try {
      return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Stops the node if it runs, and leaves the channels open. */
  public void stop() {
    started.forEach(Node::close);
    started.clear();
  }

  /** Closes the channels and stops the node. It can be started again. */
  @Override
  public void close() {
    channels.forEach(PlaintextChannels::close);
    channels.clear();
    stop();
  }

  /** Closes nodes at the same time, because each may wait a second for its Raft logs. */
  public static void closeAll(Collection<TestNode> nodes) {
    Executor threads = task -> Threads.daemon("close-node", task).start();
    CompletableFuture.allOf(
            nodes.stream()
                .map(node -> CompletableFuture.runAsync(node::close, threads))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }
}
