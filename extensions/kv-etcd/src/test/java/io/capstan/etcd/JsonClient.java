package io.capstan.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** A client of the JSON gateway. Bodies and expected texts are written with single quotes. */
record JsonClient(HttpClient http, String url) {
  static JsonClient of(EtcdNode node) {
    return new JsonClient(HttpClient.newHttpClient(), "http://" + node.channel.authority());
  }

  /** Returns the status and the body, without etcd's response headers. */
  String post(String path, String body, String... headers) {
    return send(request(path, body, headers));
  }

  String get(String path) {
    return send(HttpRequest.newBuilder(URI.create(url + path)).build());
  }

  Stream<String> lines(String path, String body) {
    return http.sendAsync(request(path, body), BodyHandlers.ofLines())
        .join()
        .body()
        .map(JsonClient::simplify);
  }

  /**
   * Opens a plaintext connection and sends a request, except for its last {@code withheld} bytes.
   */
  Socket begin(String path, String body, int withheld) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), URI.create(url).getPort());
    socket.setSoTimeout(60_000);
    String head =
        "POST "
            + path
            + " HTTP/1.1\r\nHost: etcd\r\nExpect: 100-continue\r\nContent-Length: "
            + body.length();
    socket.getOutputStream().write((head + "\r\n\r\n").getBytes(UTF_8));
    String invitation = "HTTP/1.1 100 Continue\r\n\r\n";
    assertEquals(
        invitation, new String(socket.getInputStream().readNBytes(invitation.length()), UTF_8));
    socket
        .getOutputStream()
        .write(body.replace('\'', '"').getBytes(UTF_8), 0, body.length() - withheld);
    return socket;
  }

  private HttpRequest request(String path, String body, String... headers) {
    var request =
        HttpRequest.newBuilder(URI.create(url + path))
            .POST(BodyPublishers.ofString(body.replace('\'', '"')));
    return (headers.length == 0 ? request : request.headers(headers)).build();
  }

  private String send(HttpRequest request) {
    HttpResponse<String> response = http.sendAsync(request, BodyHandlers.ofString()).join();
    return response.statusCode() + " " + simplify(response.body());
  }

  private static String simplify(String json) {
    return json.replace('"', '\'').replaceAll("'header':\\{[^}]*},?", "");
  }

  static String error(int http, int grpc, String text) {
    return "%d {'error':'%s','code':%d,'message':'%s'}".formatted(http, text, grpc, text);
  }

  static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  /** Polls until the condition holds. The test's timeout interrupts the wait. */
  static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertTrue(Poll.system().pause(), "interrupted while waiting");
    }
  }
}
