package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import io.capstan.server.frontend.rest.ApiClient.Watch;
import io.capstan.server.frontend.rest.keyspaces.KeyspaceParser;
import io.capstan.server.frontend.rest.rows.BatchItem;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The agreement of the OpenAPI document with a running node. {@link ApiClient} checks the responses
 * of all other tests as well.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OpenApiTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--http-watchers=1");
    api = ApiClient.of(node);
    api.ensure("carts", "{'mode':'eventual','siblings':true}").expect(201);
    createIndex(api);
  }

  /** Creates the index that {@link #line} names, and waits for its build. */
  static void createIndex(ApiClient api) {
    api.send(line(Route.CREATE_INDEX), body(Route.CREATE_INDEX)).expect(200);
    Await.until("the index is ready", () -> api.send(line(Route.QUERY), "").status() == 200);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void theServedDocumentListsExactlyTheRoutes() {
    JsonObject paths = OpenApi.at(api.get("/v1/openapi.json").expect(200).json(), "paths");
    assertEquals(
        Stream.of(Route.values()).map(route -> route.template).collect(Collectors.toSet()),
        paths.keySet());
    for (String template : paths.keySet()) {
      String allowed = api.send("PATCH " + path(template), "").expect(405).header("Allow");
      Set<String> methods = new HashSet<>(OpenApi.at(paths, template).keySet());
      if (api.send("HEAD " + path(template), "").status() != 405) {
        methods.add("head");
      }
      assertEquals(methods, Set.of(allowed.toLowerCase(Locale.ROOT).split(", ", -1)));
    }
    assertEquals(
        Set.copyOf(BatchItem.FIELDS),
        OpenApi.at(OpenApi.DOCUMENT, "components", "schemas", "Step", "properties").keySet());
    assertEquals(
        Set.copyOf(KeyspaceParser.FIELDS),
        OpenApi.at(OpenApi.DOCUMENT, "components", "schemas", "KeyspaceSpecification", "properties")
            .keySet());
  }

  @ParameterizedTest
  @EnumSource
  void anOperationTakesExactlyItsDocumentedParameters(Route route) {
    Set<String> documented =
        OpenApi.elements(OpenApi.operation(route).get("parameters"))
            .map(OpenApi::at)
            .filter(parameter -> parameter.get("in").getAsString().equals("query"))
            .map(parameter -> parameter.get("name").getAsString())
            .collect(Collectors.toSet());
    assertEquals(documented, Set.copyOf(route.parameters()));
    api.send(route.method + " " + path(route.template) + "?undocumented=1", body(route))
        .expect(400, route == Route.HEAD ? "" : "undocumented");
    api.send(line(route), body(route), "Origin", "null").expect(403);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"WATCH", "POLL_CONSUMER", "FAIL_CONSUMER"})
  void anOperationSucceedsAsDocumented(Route route) {
    api.put("strong/keys/k", "1").expect(200);
    api.send(line(route), body(route)).expect(200);
  }

  @Test
  void aWatchOccupiesASlotUntilItsClientLeaves() throws IOException {
    String malformed = "eventual/watch?revision=1";
    api.get(malformed).expect(400);
    try (Watch watch = api.watch("eventual/watch")) {
      watch.next("ready");
      assertEquals("1", api.get(malformed).expect(429, "http-watchers").header("Retry-After"));
      api.get(malformed, "Accept", "text/event-stream").expect(429);
      api.get(malformed, ApiClient.EVENT_SOURCE)
          .expect(200, "retry: 1000\nevent: failure\n", "http-watchers", "\nid: AA\n\n");
    }
    Await.until("the slot is free", () -> api.get(malformed).status() == 400);
    api.get(malformed, ApiClient.EVENT_SOURCE).expect(400);
  }

  @ParameterizedTest
  @EnumSource(names = {"SCAN", "QUERY", "GET_COUNTER", "GET_SET", "GET_MAP"})
  void aReadWithoutAnETagMatchesNoTag(Route route) {
    api.send(line(route), "", "If-None-Match", "\"00\"").expect(200);
    api.send(line(route), "", "If-None-Match", "*").expect(400);
  }

  @Test
  void aMissingOrRepeatedHostIsMalformed() throws IOException {
    String line = "GET /v1/keyspaces";
    assertEquals("HTTP/1.1 400", api.raw(line).substring(0, 12));
    assertEquals("HTTP/1.1 400", api.raw(line, "Host: a", "Host: b").substring(0, 12));
    assertEquals("HTTP/1.1 403", api.raw(line, "Host: a").substring(0, 12));
  }

  @Test
  void theCheckerRejectsWhatTheDocumentDoesNotAllow() {
    for (String page :
        List.of("{}", "{rows:[],more:1}", "{rows:[{key:1}]}", "{rows:[{version:x}]}")) {
      assertThrows(AssertionError.class, () -> OpenApi.check("Page", page));
    }
  }

  static String line(Route route) {
    String path = path(route.template);
    return route.method
        + " "
        + switch (route) {
          case DROP_KEYSPACE -> "absent?confirm=absent";
          case DROP_INDEX -> path + "-absent";
          case DELETE_RANGE -> path + "?prefix=k";
          case TOUCH -> path + "?ttl=1h";
          case ADD_ELEMENT, REMOVE_ELEMENT -> path + "?element=e";
          case PUT_FIELD, REMOVE_FIELD -> path + "?field=f";
          default -> path;
        };
  }

  static String body(Route route) {
    return switch (route) {
      case BATCH -> "{\"writes\":[{\"op\":\"delete\",\"key\":\"k\"}]}";
      case TRANSACT -> "{\"steps\":[{\"op\":\"delete\",\"key\":\"k\"}]}";
      case ENSURE_KEYSPACE -> "{\"mode\":\"strong\"}";
      case CREATE_INDEX -> "{\"fields\":[\"\"]}";
      case LEAVE_CONSUMER -> "{\"instance\":\"" + "0".repeat(32) + "\"}";
      default -> "";
    };
  }

  private static String path(String template) {
    String keyspace = template.matches(".*/(counters|sets|maps)/.*") ? "carts" : "strong";
    return template
        .replace("{keyspace}", keyspace)
        .replace("{key}", "k")
        .replace("{index}", "i")
        .replace("{consumer}", "c");
  }
}
