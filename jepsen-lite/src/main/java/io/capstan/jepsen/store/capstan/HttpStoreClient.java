package io.capstan.jepsen.store.capstan;

import static io.capstan.jepsen.store.capstan.CapstanStoreClient.formatList;
import static io.capstan.jepsen.store.capstan.CapstanStoreClient.parseList;
import static io.capstan.jepsen.store.capstan.CapstanStoreClient.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * One logical process's client of the HTTP API. It knows no leaders or shards, and sends each
 * request to the node that the request names. Only increments have an idempotency key, so the
 * checker notices if a node repeats any other write. Not thread-safe.
 */
final class HttpStoreClient implements StoreClient {
  private final String keyspace;
  private final HttpSession session;
  private final HttpIncrements increments;
  private final String defaultLevel;

  HttpStoreClient(
      HttpSession session, CapstanLanes.Row row, List<String> nodes, RandomGenerator random) {
    boolean keyed = !row.lane().name().equals(CapstanLanes.HTTP_UNKEYED);
    this.keyspace = row.keyspace();
    this.session = session;
    this.increments = new HttpIncrements(session, nodes, keyed, random);
    this.defaultLevel = row.level().kind().name().toLowerCase(Locale.ROOT);
  }

  @Override
  public Reply call(Request request) {
    String node = request.node();
    String key = request.key();
    try {
      return switch (request.operation()) {
        case "read" -> read(node, key, Objects.requireNonNullElse(request.value(), defaultLevel));
        case "write" -> session.write(put(node, key, value(request))).reply(null);
        case "delete" -> session.write(row(node, key).DELETE()).reply(null);
        case "cas" -> compareAndSet(node, key, parseList(value(request)));
        case "increment" -> increments.increment(node, encode(key), value(request));
        case "add" ->
            session
                .write(put(node, RelatedRows.ofElement(keyspace, key, value(request)), ""))
                .reply(null);
        case "append" -> append(node, key, value(request));
        case "write-all" -> writeAll(node, key, value(request));
        case "read-all" -> readAll(node, key);
        default -> throw new IllegalArgumentException("no operation " + request.operation());
      };
    } catch (HttpFailure failure) {
      return failure.reply();
    }
  }

  private Reply read(String node, String key, String level) throws HttpFailure {
    HttpAnswer row = get(node, key, level);
    return row.succeeded() ? row.reply(row.value()) : readSet(node, key, level);
  }

  /** Reads a set, which has one row per element. The workloads' sets fit into one page. */
  private Reply readSet(String node, String key, String level) throws HttpFailure {
    HttpAnswer page =
        session.read(
            session.request(
                node, "keys", "prefix=" + encode(RelatedRows.setPrefix(key)), "level=" + level));
    JsonNode json = page.json();
    if (json.has("cursor")) {
      return Reply.fail("INCOMPLETE_SCAN: the set has more than one page");
    }
    List<String> elements =
        json.findValuesAsText("key").stream().map(row -> RelatedRows.element(key, row)).toList();
    return page.reply(elements.isEmpty() ? null : formatList(elements));
  }

  /** Compares values by ETag. No value is written twice, so another version has another value. */
  private Reply compareAndSet(String node, String key, List<String> fromTo) throws HttpFailure {
    HttpAnswer row = get(node, key, Lane.STRONG);
    if (!fromTo.get(0).equals(row.value())) {
      return row.reply("false");
    }
    HttpAnswer answer = writeIfUnchanged(row, put(node, key, fromTo.get(1)));
    return answer.reply(answer.succeeded() ? null : "false");
  }

  private Reply append(String node, String key, String element) throws HttpFailure {
    HttpAnswer row = get(node, key, Lane.STRONG);
    String held = Objects.requireNonNullElse(row.value(), "[]");
    if (!held.startsWith("[") || !held.endsWith("]")) {
      return Reply.fail("the row is not a list: " + held);
    }
    List<String> list = new ArrayList<>(parseList(held));
    list.add(element);
    HttpAnswer answer = writeIfUnchanged(row, put(node, key, formatList(list)));
    return answer.succeeded()
        ? answer.reply(null)
        : Reply.fail("CONDITION_FAILED: lost to a concurrent write");
  }

  private HttpAnswer writeIfUnchanged(HttpAnswer row, HttpRequest.Builder write)
      throws HttpFailure {
    return session.write(
        row.succeeded()
            ? write.header("If-Match", row.header("ETag"))
            : write.header("If-None-Match", "*"));
  }

  private Reply writeAll(String node, String key, String value) throws HttpFailure {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    ArrayNode writes = body.putArray("writes");
    RelatedRows.ofBatch(key)
        .forEach(row -> writes.addObject().put("op", "put").put("key", row).put("value", value));
    return session.write(batch(node, body)).reply(null);
  }

  private Reply readAll(String node, String key) throws HttpFailure {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    ArrayNode gets = body.putArray("gets");
    RelatedRows.ofBatch(key).forEach(row -> gets.addObject().put("key", row));
    HttpAnswer answer = session.read(batch(node, body, "level=" + defaultLevel));
    JsonNode rows = answer.json().path("rows");
    List<String> values = new ArrayList<>();
    rows.forEach(row -> values.add(row.path("value").asText("nil")));
    boolean same = values.stream().distinct().count() == 1;
    return answer.reply(same ? rows.path(0).path("value").textValue() : formatList(values));
  }

  private HttpAnswer get(String node, String key, String level) throws HttpFailure {
    return session.read(row(node, key, "level=" + level));
  }

  private HttpRequest.Builder put(String node, String key, String value) {
    return row(node, key).PUT(BodyPublishers.ofString(value));
  }

  private HttpRequest.Builder row(String node, String key, String... parameters) {
    return session.request(node, "keys/" + encode(key), parameters);
  }

  private HttpRequest.Builder batch(String node, JsonNode body, String... parameters) {
    return session
        .request(node, "batch", parameters)
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString(body.toString()));
  }

  private static String encode(String key) {
    return URLEncoder.encode(key, UTF_8).replace("+", "%20");
  }

  @Override
  public void close() {
    // The connections belong to the target.
  }
}
