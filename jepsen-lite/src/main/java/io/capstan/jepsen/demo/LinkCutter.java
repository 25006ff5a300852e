package io.capstan.jepsen.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * An HTTP server through which the playgrounds of the nodes' consoles inject faults.
 *
 * <pre>
 *   GET  /           {"cut": ["n2"], "paused": []}
 *   POST /cut/ID     cuts all links between a node and the others, in both directions
 *   POST /heal       heals all links
 *   POST /pause/ID   suspends a node's process
 *   POST /resume/ID  resumes the process
 * </pre>
 *
 * <p>The server listens on a loopback address and rejects requests with an {@code Origin} header.
 * Browsers send that header and nodes do not, so a web page can inject faults only through a node.
 *
 * <p>Thread safety: requests are handled sequentially on the server's own thread.
 */
final class LinkCutter implements AutoCloseable {
  private final HttpServer http;
  private final Set<String> cut = new TreeSet<>();

  /** Binds the address. Requests are not handled until {@link #serve} is called. */
  LinkCutter() throws IOException {
    http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  }

  String address() {
    return http.getAddress().getAddress().getHostAddress() + ":" + http.getAddress().getPort();
  }

  /** Starts handling requests. {@code nodes} must contain all nodes of the network. */
  void serve(FaultyNetwork network, Collection<? extends Node> nodes) {
    http.createContext("/", exchange -> answer(exchange, network, nodes));
    http.start();
  }

  private void answer(
      HttpExchange exchange, FaultyNetwork network, Collection<? extends Node> nodes)
      throws IOException {
    try (exchange) {
      boolean changes = exchange.getRequestMethod().equals("POST");
      boolean allowed = !exchange.getRequestHeaders().containsKey("Origin");
      boolean done =
          allowed && (!changes || change(exchange.getRequestURI().getPath(), network, nodes));
      byte[] body = (done ? state(nodes) : "{}").getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(done ? 200 : allowed ? 404 : 403, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  /** Performs the action named by a path. Returns false if the action or node is unknown. */
  private boolean change(String path, FaultyNetwork network, Collection<? extends Node> nodes) {
    if (path.equals("/heal")) {
      network.heal();
      cut.clear();
      return true;
    }
    String[] words = path.split("/", -1);
    return words.length == 3
        && nodes.stream()
            .filter(node -> node.id().equals(words[2]))
            .anyMatch(node -> change(words[1], node, network, nodes));
  }

  private boolean change(
      String action, Node node, FaultyNetwork network, Collection<? extends Node> nodes) {
    switch (action) {
      case "cut" -> {
        Set<String> others = nodes.stream().map(Node::id).collect(Collectors.toSet());
        others.remove(node.id());
        network.disturb(Link.around(node.id(), others), new Disturbance.Cut());
        cut.add(node.id());
      }
      case "pause" -> node.pause();
      case "resume" -> node.resume();
      default -> {
        return false;
      }
    }
    return true;
  }

  private String state(Collection<? extends Node> nodes) {
    List<String> paused = nodes.stream().filter(Node::isPaused).map(Node::id).toList();
    return JsonWriter.text(json -> json.array("cut", cut).array("paused", paused));
  }

  @Override
  public void close() {
    http.stop(0);
  }
}
