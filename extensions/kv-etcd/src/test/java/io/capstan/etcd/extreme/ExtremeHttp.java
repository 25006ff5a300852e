package io.capstan.etcd.extreme;

import io.capstan.limits.Limits;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A generator of HTTP requests that are plausible apart from one extreme part. */
final class ExtremeHttp {
  private static final List<String> HEADERS =
      List.of(
          "Capstan-Session",
          "Idempotency-Key",
          "Last-Event-ID",
          "If-Match",
          "If-None-Match",
          "Authorization",
          "Accept",
          "traceparent");

  private static final String SCRATCH = "scratch";
  private static final Map<String, String> WRITE_PARAMETERS =
      Map.of("confirm", SCRATCH, "prefix", "x", "forever", "true", "element", "e", "field", "f");

  private final Random random;

  private enum Element {
    NONE,
    KEYSPACE,
    KEY,
    QUERY,
    HEADER,
    BODY
  }

  ExtremeHttp(Random random) {
    this.random = random;
  }

  /**
   * Returns a request. One that is not {@code extreme} still writes or reads the largest values.
   */
  String next(HttpRoute route, boolean extreme) {
    boolean posts = route.takesJson();
    Element element =
        !extreme
            ? Element.NONE
            : posts && random.nextInt(4) > 0 ? Element.BODY : pick(List.of(Element.values()));
    String key = route.method().matches("GET|HEAD") ? SmallNode.key(0) : "x";
    String target =
        route
            .template()
            .replace("{key}", element == Element.KEY ? text() : key)
            .replaceAll("\\{\\w+}", element == Element.KEYSPACE ? text() : keyspace(route));
    target += query(route, element == Element.QUERY);
    String header = element == Element.HEADER ? pick(HEADERS) + ": " + text() + "\r\n" : "";
    String body =
        element == Element.BODY || posts
            ? json(route, element == Element.BODY)
            : "x"
                .repeat(
                    route.method().equals("PUT") && !route.parameters().contains("element")
                        ? Limits.VALUE_BYTES_MAX
                        : 0);
    return request(route.method(), target, header, body);
  }

  static String request(String method, String target, String header, String body) {
    return "%s %s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n%s"
        .formatted(method, target, header, body.length(), body);
  }

  private String keyspace(HttpRoute route) {
    if (route.isKeyspace()) {
      return SCRATCH;
    }
    return route.isCrdt() ? SmallNode.CRDTS : pick(SmallNode.KEYSPACES);
  }

  /** Returns the parameters that the route needs and, if {@code extreme}, one with a huge value. */
  private String query(HttpRoute route, boolean extreme) {
    String name = extreme ? name(route.parameters()) : "";
    Map<String, String> needed =
        route.method().equals("GET") ? Map.of("revision", "1") : WRITE_PARAMETERS;
    String query =
        route.parameters().stream()
            .filter(each -> needed.containsKey(each) && !each.equals(name))
            .map(each -> each + "=" + needed.get(each) + "&")
            .collect(Collectors.joining());
    query += extreme ? (name + "=" + text() + "&").repeat(pick(List.of(1, 1, 20))) : "";
    return query.isEmpty() ? "" : "?" + query;
  }

  private String text() {
    return pick(List.of("x", "9", "%FF", "x,", "-9"))
        .repeat(pick(List.of(18, 65, 4097, 14_000, 100_000)));
  }

  private String json(HttpRoute route, boolean extreme) {
    String field = name(route.fields());
    String member = extreme ? ",\"%s\":%s".formatted(field, value(field)) : "";
    String path = route.template();
    if (path.endsWith("/batch") || path.endsWith("/transact")) {
      boolean batch = path.endsWith("/batch");
      int count = extreme ? pick(List.of(1, 1, 200_000)) : pick(List.of(3, 512));
      return IntStream.range(0, count)
          .mapToObj(i ->
              "{%s\"key\":\"%s\"%s}"
                  .formatted(
                      batch ? "" : "\"op\":\"get\",",
                      SmallNode.key(i),
                      i == 0 && count == 1 ? member : ""))
          .collect(Collectors.joining(",", batch ? "{\"gets\":[" : "{\"steps\":[", "]}"));
    }
    if (route.isKeyspace()) {
      return "{\"mode\":\"eventual\"" + member + "}";
    }
    if (path.startsWith("/api/")) {
      return "{\"verb\":\"get\",\"keyspace\":\"strong\",\"key\":\"%s\"%s}"
          .formatted(SmallNode.key(0), member);
    }
    // In base64: the range from "big" to "y", and the key "x".
    String range = "\"key\":\"Ymln\",\"range_end\":\"eQ==\"";
    return switch (path) {
      case "/v3/kv/range" -> "{" + range + ",\"limit\":" + pick(List.of(0, 1, 10)) + member + "}";
      case "/v3/kv/txn" ->
          "{\"success\":[{\"request_range\":{" + range + ",\"limit\":3}}]" + member + "}";
      case "/v3/kv/put" ->
          "{\"key\":\"eA==\",\"value\":\""
              + "x".repeat(extreme ? 4 : 1_400_000)
              + "\""
              + member
              + "}";
      case "/v3/watch" -> "{\"create_request\":{" + range + ",\"start_revision\":1}" + member + "}";
      default -> "{\"key\":\"eA==\",\"name\":\"Ymln\"" + member + "}";
    };
  }

  /** Returns a JSON value. A field for addresses gets no text. */
  private String value(String field) {
    int size = pick(List.of(16, 900, 16_000, 120_000, 3_000_000, 8_000_000));
    return switch (field.contains("URL") ? 0 : random.nextInt(6)) {
      case 0 -> "[" + "{},".repeat(size / 3) + "{}]";
      case 1 -> "[".repeat(size / 2) + "]".repeat(size / 2);
      case 2 -> "9".repeat(size);
      case 3 -> "\"" + "9".repeat(size) + "\"";
      case 4 -> "1e999999999";
      default -> "\"" + "x".repeat(size) + "\"";
    };
  }

  private String name(List<String> known) {
    return known.isEmpty() || random.nextInt(8) == 0 ? text() : pick(known);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
