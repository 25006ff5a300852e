package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The HTTP/1.1 side of a {@link Relay}. It moves a client between nodes without the library's
 * knowledge, and loses responses to writes that a node has applied. Thread-safe.
 */
final class HttpRelay {
  private static final String KEY = "Idempotency-Key";

  private final Relay relay;
  private final List<String> nodes;
  private final UnaryOperator<String> addresses;
  private final BooleanSupplier drops;
  private final UnaryOperator<String> keys;
  private final Set<String> droppedKeys = ConcurrentHashMap.newKeySet();
  private volatile int first;
  private volatile boolean retried;
  private volatile String servedBy = "";

  /**
   * Creates a relay.
   *
   * @param addresses maps a node id to the node's current {@code host:port}
   * @param drops decides whether the response to an applied write is lost
   * @param keys maps the idempotency key of each attempt to the one that the node receives
   */
  HttpRelay(
      Relay relay,
      List<String> nodes,
      UnaryOperator<String> addresses,
      BooleanSupplier drops,
      UnaryOperator<String> keys) {
    this.relay = relay;
    this.nodes = nodes;
    this.addresses = addresses;
    this.drops = drops;
    this.keys = keys;
  }

  /** Begins an operation. The first port now leads to this node, and the others to the next. */
  void begin(String node) {
    first = nodes.indexOf(node);
    retried = false;
    servedBy = "";
  }

  /** Returns true if, in this operation, the library repeated a write whose response was lost. */
  boolean sawRetry() {
    return retried;
  }

  /** Returns the node that last responded in this operation, or an empty string. */
  String servedBy() {
    return servedBy;
  }

  /** Serves a connection to the port with this zero-based number. */
  void serve(Socket client, int port) throws IOException {
    Map<String, Upstream> upstreams = new HashMap<>();
    InputStream requests = new BufferedInputStream(client.getInputStream());
    try {
      while (!client.isClosed()) {
        Message request = Message.read(requests);
        relay.pass();
        exchange(request, nodes.get((first + port) % nodes.size()), upstreams).writeTo(client);
      }
    } finally {
      upstreams.values().forEach(upstream -> Relay.discard(upstream.socket()));
    }
  }

  private Message exchange(Message request, String node, Map<String, Upstream> upstreams)
      throws IOException {
    String address = addresses.apply(node);
    Upstream upstream = upstreams.get(address);
    if (upstream == null) {
      Socket socket = Relay.connect(address);
      upstream = new Upstream(socket, new BufferedInputStream(socket.getInputStream()));
      upstreams.put(address, upstream);
    }
    Optional<String> key = request.header(KEY);
    if (key.filter(droppedKeys::remove).isPresent()) {
      retried = true;
    }
    Message sent = key.map(old -> request.with(KEY, keys.apply(old))).orElse(request);
    sent.with("Host", address).writeTo(upstream.socket());
    Message response = Message.read(upstream.responses());
    if (key.isPresent() && response.head.startsWith("HTTP/1.1 200") && drops.getAsBoolean()) {
      droppedKeys.add(key.get());
      throw new IOException("the response is dropped");
    }
    servedBy = node;
    return response;
  }

  private record Upstream(Socket socket, InputStream responses) {}

  /** A request or response, with one character per byte. Only watches have chunked bodies. */
  private record Message(String head, String body) {
    private static final int BLANK_LINE = 0x0d0a0d0a;

    static Message read(InputStream input) throws IOException {
      StringBuilder head = new StringBuilder();
      for (int lastFour = 0; lastFour != BLANK_LINE; ) {
        int next = input.read();
        if (next < 0) {
          throw new EOFException();
        }
        head.append((char) next);
        lastFour = (lastFour << 8) | next;
      }
      Message empty = new Message(head.toString(), "");
      if (empty.header("Transfer-Encoding").isPresent()) {
        throw new IllegalStateException("the relay needs a Content-Length, but got " + head);
      }
      int length = empty.header("Content-Length").map(Integer::parseInt).orElse(0);
      return new Message(empty.head, new String(input.readNBytes(length), ISO_8859_1));
    }

    Optional<String> header(String name) {
      return find(name).results().findFirst().map(match -> match.group(1));
    }

    Message with(String name, String value) {
      return new Message(
          find(name).replaceFirst(Matcher.quoteReplacement(name + ": " + value)), body);
    }

    private Matcher find(String name) {
      return Pattern.compile("(?im)^" + name + ": *(.*)$").matcher(head);
    }

    void writeTo(Socket socket) throws IOException {
      socket.getOutputStream().write((head + body).getBytes(ISO_8859_1));
    }
  }
}
