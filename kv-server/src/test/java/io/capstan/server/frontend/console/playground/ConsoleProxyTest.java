package io.capstan.server.frontend.console.playground;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Playground requests proxied to a fake server that acts as a peer and as the link controller. */
@Timeout(60)
class ConsoleProxyTest {
  private static final String ROW = "{\"verb\":\"get\",\"key\":\"k\"}";

  private final Queue<String> received = new ConcurrentLinkedQueue<>();
  private final HttpServer other = listen();
  private final String address = "127.0.0.1:" + other.getAddress().getPort();
  private final Playground playground =
      new Playgrounds()
          .with("--playground=true", "--playground-nodes=n2=" + address)
          .with("--playground-links=" + address)
          .open();

  private HttpServer listen() {
    try {
      var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.createContext("/", this::answer);
      server.start();
      return server;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String origin = exchange.getRequestHeaders().getOrDefault("Origin", List.of("")).get(0);
      received.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + origin + body);
      byte[] answer = "{\"heard\":true}".getBytes(UTF_8);
      exchange.sendResponseHeaders(200, answer.length);
      exchange.getResponseBody().write(answer);
    }
  }

  @AfterEach
  void stop() {
    other.stop(0);
  }

  @Test
  void aRequestForAnotherNodeIsForwardedUnchanged() {
    Reply reply = Playgrounds.send(playground, Playgrounds.posted("/api/playground/nodes/n2", ROW));
    assertEquals(new Reply(200, "{\"heard\":true}"), reply);
    assertEquals(List.of("POST /api/playground" + ROW), List.copyOf(received));
  }

  @Test
  void aRequestForAnUnreachableNodeReturns503() {
    other.stop(0);
    Reply reply = Playgrounds.send(playground, Playgrounds.posted("/api/playground/nodes/n2", ROW));
    assertEquals(503, reply.status());
    assertTrue(reply.json().contains("n2 cannot be reached"), reply.json());
  }

  @Test
  void aHostNameWithAnUnderscoreIsRejectedWithAdvice() {
    String nodes = "--playground-nodes=n2=db_2.localhost:" + other.getAddress().getPort();
    Playground named = new Playgrounds().with("--playground=true", nodes).open();
    Reply reply = Playgrounds.send(named, Playgrounds.posted("/api/playground/nodes/n2", ROW));
    assertEquals(400, reply.status());
    assertTrue(reply.json().contains("an IP address"), reply.json());
  }

  @Test
  void linkActionsAreForwardedToTheLinkController() {
    assertEquals(200, links("cut", "n2").status());
    assertEquals(200, links("pause", "n2").status());
    assertEquals(200, links("heal", "").status());
    assertEquals(200, Await.result(playground.get("/api/playground/links").orElseThrow()).status());
    assertEquals(
        List.of("POST /cut/n2", "POST /pause/n2", "POST /heal", "GET /"), List.copyOf(received));
  }

  @Test
  void selfPausesUnknownNodesAndUnknownActionsAreRefused() {
    assertEquals(400, links("pause", "n1").status());
    assertEquals(400, links("cut", "n9").status());
    assertEquals(400, links("burn", "n2").status());
    assertEquals(List.of(), List.copyOf(received));
  }

  @Test
  void linkActionsAreRefusedWithoutALinkController() {
    PostRequest cut =
        Playgrounds.posted("/api/playground/links", "{\"action\":\"cut\",\"node\":\"n2\"}");
    Reply reply = Playgrounds.send(Playgrounds.on(), cut);
    assertEquals(403, reply.status());
    assertTrue(reply.json().contains("kv demo --console"), reply.json());
  }

  private Reply links(String action, String node) {
    String body = "{\"action\":\"%s\",\"node\":\"%s\"}".formatted(action, node);
    return Playgrounds.send(playground, Playgrounds.posted("/api/playground/links", body));
  }
}
