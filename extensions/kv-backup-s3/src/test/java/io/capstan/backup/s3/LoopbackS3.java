package io.capstan.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A small S3 server with one bucket, {@code backups}, and with injectable faults. While it is open,
 * the SDK has made-up credentials and no access to profiles or instance metadata. {@code
 * .ci/scenarios/s3} tests against a real server.
 */
final class LoopbackS3 implements AutoCloseable {
  private static final int PAGE_SIZE = 3;
  private static final Map<String, String> PROPERTIES =
      Map.of(
          "aws.disableEc2Metadata",
          "true",
          "aws.region",
          "us-east-1",
          "aws.accessKeyId",
          "test",
          "aws.secretAccessKey",
          "test",
          "aws.configFile",
          "/nonexistent",
          "aws.sharedCredentialsFile",
          "/nonexistent",
          "sun.net.httpserver.nodelay",
          "true");

  final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  final NavigableMap<Integer, byte[]> parts = new ConcurrentSkipListMap<>();

  /** The requests so far, each as "METHOD key". */
  final List<String> requests = new CopyOnWriteArrayList<>();

  /** The number of downloads that will end halfway. */
  final AtomicInteger truncations = new AtomicInteger();

  private final HttpServer server;
  private volatile @Nullable Fault fault;

  private record Fault(Predicate<String> request, int status, String body) {}

  LoopbackS3() throws IOException {
    PROPERTIES.forEach(System::setProperty);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  String endpoint() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  void fail(Predicate<String> request, int status, String body) {
    fault = new Fault(request, status, body);
  }

  void heal() {
    fault = null;
  }

  static String error(String code) {
    return "<Error><Code>" + code + "</Code></Error>";
  }

  private void handle(HttpExchange exchange) throws IOException {
    String key = exchange.getRequestURI().getPath().replaceFirst("/backups/?", "");
    String request = exchange.getRequestMethod() + " " + key;
    byte[] body = exchange.getRequestBody().readAllBytes();
    requests.add(request);
    Fault current = fault;
    if (current != null && current.request().test(request)) {
      exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-west-1");
      reply(exchange, current.status(), current.body());
    } else if (key.isEmpty()) {
      reply(exchange, 200, list(query(exchange)));
    } else if (request.startsWith("GET")) {
      download(exchange, objects.get(key));
    } else {
      reply(exchange, 200, change(exchange.getRequestMethod(), key, query(exchange), body));
    }
    exchange.close();
  }

  private String change(String method, String key, Map<String, String> query, byte[] body) {
    if (query.containsKey("partNumber")) {
      parts.put(Integer.valueOf(query.get("partNumber")), body);
    } else if (query.containsKey("uploadId") && method.equals("DELETE")) {
      parts.clear();
    } else if (query.containsKey("uploadId")) {
      var whole = new ByteArrayOutputStream();
      parts.values().forEach(whole::writeBytes);
      objects.put(key, whole.toByteArray());
    } else if (method.equals("PUT")) {
      objects.put(key, body);
    } else if (method.equals("DELETE")) {
      objects.remove(key);
    }
    return method.equals("POST") ? "<Result><UploadId>1</UploadId></Result>" : "";
  }

  private String list(Map<String, String> query) {
    String prefix = query.getOrDefault("prefix", "");
    List<String> page =
        objects.keySet().stream()
            .filter(key -> key.startsWith(prefix) && !query.containsKey("uploads"))
            .map(key -> prefix + key.substring(prefix.length()).replaceFirst("/.*", "/"))
            .filter(key -> key.compareTo(query.getOrDefault("continuation-token", "")) > 0)
            .distinct()
            .limit(PAGE_SIZE)
            .toList();
    boolean more = page.size() == PAGE_SIZE;
    return "<ListBucketResult><IsTruncated>%s</IsTruncated>%s%s</ListBucketResult>"
        .formatted(
            more,
            more
                ? "<NextContinuationToken>" + page.get(PAGE_SIZE - 1) + "</NextContinuationToken>"
                : "",
            page.stream().map(this::entry).collect(Collectors.joining()));
  }

  private String entry(String key) {
    byte[] content = objects.get(key);
    return content == null
        ? "<CommonPrefixes><Prefix>" + key + "</Prefix></CommonPrefixes>"
        : "<Contents><Key>%s</Key><Size>%d</Size><LastModified>%s</LastModified></Contents>"
            .formatted(key, content.length, Instant.EPOCH);
  }

  private void download(HttpExchange exchange, byte @Nullable [] content) throws IOException {
    if (content == null) {
      reply(exchange, 404, error("NoSuchKey"));
      return;
    }
    exchange.sendResponseHeaders(200, content.length == 0 ? -1 : content.length);
    if (truncations.getAndDecrement() > 0) {
      exchange.getResponseBody().write(content, 0, content.length / 2);
      exchange.getResponseBody().flush();
      throw new IOException("drops the connection");
    }
    if (content.length > 0) {
      exchange.getResponseBody().write(content);
    }
  }

  private static void reply(HttpExchange exchange, int status, String text) throws IOException {
    byte[] body = text.getBytes(UTF_8);
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    if (body.length > 0) {
      exchange.getResponseBody().write(body);
    }
  }

  private static Map<String, String> query(HttpExchange exchange) {
    return Pattern.compile("([^&=]+)=?([^&]*)")
        .matcher(Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), ""))
        .results()
        .collect(
            Collectors.toMap(
                pair -> pair.group(1), pair -> URLDecoder.decode(pair.group(2), UTF_8)));
  }

  @Override
  public void close() {
    server.stop(0);
    PROPERTIES.keySet().forEach(System::clearProperty);
  }
}
