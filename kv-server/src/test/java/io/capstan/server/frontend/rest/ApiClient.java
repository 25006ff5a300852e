package io.capstan.server.frontend.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.Retention;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A client that checks every response against the OpenAPI document. A request is written as {@code
 * "METHOD PATH"}, where a relative path starts with the keyspace.
 */
public record ApiClient(HttpClient http, String origin) {
  /** The headers of a browser's EventSource that reconnects. */
  static final String[] EVENT_SOURCE = {
    "Accept", "text/event-stream", "Cache-Control", "no-cache", "Last-Event-ID", "AA"
  };

  private static final HttpClient PLAIN = HttpClient.newHttpClient();

  /** A complete response. */
  public record Reply(HttpResponse<byte[]> response) {
    public int status() {
      return response.statusCode();
    }

    public String text() {
      return new String(response.body(), UTF_8);
    }

    public String header(String name) {
      return response.headers().firstValue(name).orElse("");
    }

    JsonObject json() {
      return OpenApi.parse(text());
    }

    /** Asserts the status, and that the body has each part, in which ' also stands for ". */
    public Reply expect(int status, String... parts) {
      assertEquals(status, status(), this::text);
      for (String part : parts) {
        assertTrue(text().replace('"', '\'').contains(part), this::text);
      }
      return this;
    }
  }

  /** A Server-Sent Event. */
  public record Event(String name, String id, JsonObject data) {
    List<String> keys() {
      return column(data, "changes", "key");
    }
  }

  /** An open watch. */
  public record Watch(BufferedReader lines) implements AutoCloseable {
    /** Returns the next event other than a heartbeat, and asserts its name. */
    public Event next(String expected) throws IOException {
      Map<String, String> fields = new HashMap<>();
      for (String line = lines.readLine();
          line != null && !line.isEmpty();
          line = lines.readLine()) {
        String[] field = line.split(": ", 2);
        fields.put(field[0], field[1]);
      }
      Event event =
          new Event(
              fields.getOrDefault("event", "end of stream"),
              fields.getOrDefault("id", ""),
              OpenApi.parse(fields.getOrDefault("data", "{}")));
      OpenApi.checkEvent(event.name(), event.data());
      if (event.name().equals("progress") && !expected.equals("progress")) {
        return next(expected);
      }
      assertEquals(expected, event.name(), event::toString);
      return event;
    }

    @Override
    public void close() throws IOException {
      lines.close();
    }
  }

  static ApiClient at(int port) {
    return new ApiClient(PLAIN, "http://127.0.0.1:" + port);
  }

  static ApiClient of(TestNode node) {
    return at(node.adminPort);
  }

  static void createWithHistory(TestNode node, String keyspace, long revisions) {
    var unused =
        node.admin()
            .createKeyspace(
                CreateKeyspaceRequest.newBuilder()
                    .setName(keyspace)
                    .setMode(Mode.MODE_STRONG)
                    .setHashTags(true)
                    .setHistory(Retention.newBuilder().setRevisions(revisions))
                    .build());
  }

  static List<String> column(JsonObject object, String array, String field) {
    return OpenApi.elements(object.get(array))
        .map(row -> row.getAsJsonObject().get(field).getAsString())
        .toList();
  }

  int port() {
    return URI.create(origin).getPort();
  }

  public Reply get(String path, String... headers) {
    return send("GET " + path, "", headers);
  }

  public Reply put(String path, String value, String... headers) {
    return send("PUT " + path, value, headers);
  }

  public Reply post(String path, String... headers) {
    return send("POST " + path, "", headers);
  }

  public Reply delete(String path, String... headers) {
    return send("DELETE " + path, "", headers);
  }

  /** Ensures a keyspace. In the specification, ' stands for ". */
  public Reply ensure(String keyspace, String specification, String... headers) {
    return put(keyspace, specification.replace('\'', '"'), headers);
  }

  /** Sends requests from one thread each. */
  static List<Reply> concurrently(int callers, IntFunction<Reply> request) {
    ExecutorService threads = Threads.fixed("caller", callers);
    try {
      var replies =
          IntStream.range(0, callers)
              .mapToObj(i -> CompletableFuture.supplyAsync(() -> request.apply(i), threads))
              .toList();
      return replies.stream().map(CompletableFuture::join).toList();
    } finally {
      threads.shutdown();
    }
  }

  /** Returns a header with a UUIDv7 from before now. */
  static String[] keyFromMillisAgo(long millis) {
    long time = InstantSource.system().millis() - millis;
    return new String[] {
      "Idempotency-Key", new UUID(time << 16 | 0x7000, Long.MIN_VALUE).toString()
    };
  }

  /** Sends a batch, in which ' stands for ". An accepted batch must conform to the document. */
  public Reply batch(String keyspace, String body, String... headers) {
    return postJson(keyspace + "/batch", "Batch", body, headers);
  }

  /** Sends a transaction with these comma-separated steps, like {@link #batch}. */
  public Reply transact(String keyspace, String steps, String... headers) {
    return postJson(keyspace + "/transact", "Transaction", "{'steps':[" + steps + "]}", headers);
  }

  private Reply postJson(String path, String schema, String body, String... headers) {
    String json = body.replace('\'', '"');
    Reply reply = send("POST " + path, json, headers);
    if (reply.status() == 200) {
      OpenApi.check(schema, json);
    }
    return reply;
  }

  public Reply send(String line, String body, String... headers) {
    return send(request(line, BodyPublishers.ofString(body), headers));
  }

  Reply send(HttpRequest.Builder request) {
    HttpResponse<byte[]> response = exchange(request, BodyHandlers.ofByteArray());
    OpenApi.checkResponse(response, ByteString.copyFrom(response.body()));
    return new Reply(response);
  }

  /** Sends a request that the JDK's client would refuse or correct, and returns the response. */
  String raw(String line, String... headers) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
      String head = line + " HTTP/1.1\r\nConnection: close\r\n" + String.join("\r\n", headers);
      socket.getOutputStream().write((head.strip() + "\r\n\r\n").getBytes(UTF_8));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  public Watch watch(String path, String... headers) {
    var response =
        exchange(
            request("GET " + path, BodyPublishers.noBody(), headers), BodyHandlers.ofInputStream());
    BufferedReader lines = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
    assertEquals(200, response.statusCode(), () -> lines.lines().toList().toString());
    OpenApi.checkResponse(response, null);
    return new Watch(lines);
  }

  HttpRequest.Builder request(String line, BodyPublisher body, String... headers) {
    String[] parts = line.split(" ", 2);
    URI uri = URI.create(origin + (parts[1].startsWith("/") ? "" : "/v1/keyspaces/") + parts[1]);
    HttpRequest.Builder request = HttpRequest.newBuilder(uri).method(parts[0], body);
    return headers.length == 0 ? request : request.headers(headers);
  }

  private <T> HttpResponse<T> exchange(
      HttpRequest.Builder request, HttpResponse.BodyHandler<T> body) {
    try {
      return http.send(request.build(), body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
