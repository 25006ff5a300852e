package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.frontend.rest.call.Target;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Requests that name the incarnation of a keyspace that has been replaced since. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class IncarnationHeaderTest {
  private static final String HEADER = "Capstan-Incarnation";

  private static TestNode node;
  private static ApiClient api;
  private static String oldStrong;
  private static String oldCarts;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true");
    api = ApiClient.of(node);
    oldStrong = recreate("strong", "{'mode':'strong'}");
    oldCarts = recreate("carts", "{'mode':'eventual','siblings':true}");
    api.ensure("other", "{'mode':'strong'}").expect(201);
    OpenApiTest.createIndex(api);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static String recreate(String name, String specification) {
    String old = api.ensure(name, specification).header(HEADER);
    api.delete(name + "?confirm=" + name).expect(200);
    api.get(name + "/keys/k", HEADER, old).expect(404, "KEYSPACE_GONE");
    api.ensure(name, specification, HEADER, old).expect(404, "KEYSPACE_GONE");
    assertNotEquals(old, api.ensure(name, specification).expect(201).header(HEADER));
    return old;
  }

  static Stream<Route> keyspaceRoutes() {
    return Stream.of(Route.values())
        .filter(route -> route.template.startsWith(Target.KEYSPACE))
        .filter(route -> route != Route.DROP_KEYSPACE && !route.template.contains("/consumers/"));
  }

  @ParameterizedTest
  @MethodSource("keyspaceRoutes")
  void everyRouteReportsAndChecksTheIncarnation(Route route) {
    String line = OpenApiTest.line(route);
    String body = OpenApiTest.body(route);
    boolean carts = line.contains("/carts/");
    String current = api.get(carts ? "carts" : "strong").header(HEADER);
    api.put("strong/keys/k", "1").expect(200);

    Reply refused = api.send(line, body, HEADER, carts ? oldCarts : oldStrong);
    refused.expect(404, route == Route.HEAD ? "" : "KEYSPACE_GONE");
    assertEquals(current, refused.header(HEADER));
    if (route != Route.WATCH) {
      assertEquals(current, api.send(line, body, HEADER, current).expect(200).header(HEADER));
      assertEquals(current, api.send(line, body).expect(200).header(HEADER));
    }
  }

  @Test
  void everyStepIsCheckedOnItsOwn() {
    String current = api.get("strong").header(HEADER);
    String other = api.get("other").header(HEADER);
    String check =
        "{'op':'check','keyspace':'strong','key':'c','if_exists':false,'incarnation':'%s'}";
    for (String keyspace : List.of("strong", "other")) {
      String put = "{'op':'put','keyspace':'" + keyspace + "','key':'guarded','value':''}";
      String stale = check.replace("%s", oldStrong);
      for (String steps : List.of(stale, stale + "," + put, put + "," + stale)) {
        api.transact("other", steps).expect(404, "KEYSPACE_GONE");
      }
      api.get(keyspace + "/keys/guarded").expect(404);
      api.transact("other", check.replace("%s", current) + "," + put, HEADER, other).expect(200);
      api.get(keyspace + "/keys/guarded").expect(200);
    }
  }

  @Test
  void aRecreatedClusterRefusesTheSameKeyspaceNumber(@TempDir Path directory) throws IOException {
    String here = api.get("eventual").header(HEADER);
    try (TestNode second = new TestNode(directory)) {
      second.start("--http-api=true");
      ApiClient there = ApiClient.of(second);
      assertEquals(here.substring(16), there.get("eventual").header(HEADER).substring(16));
      there.put("eventual/keys/k", "", HEADER, here).expect(404, "KEYSPACE_GONE");
    }
  }

  @Test
  void malformedOrUncheckableIncarnationsAreRefused() {
    String current = api.get("other").header(HEADER);
    for (String bad : List.of("", "7", current + "0", current.substring(0, 17) + "00000000")) {
      api.get("other/keys/k", HEADER, bad).expect(400, HEADER);
      api.transact("other", "{'op':'get','key':'k','incarnation':'" + bad + "'}")
          .expect(400, "steps[0]");
    }
    api.batch("other", "{'gets':[{'key':'k','incarnation':'" + current + "'}]}").expect(400);
    api.delete("other?confirm=other", HEADER, current).expect(400, HEADER);
  }
}
