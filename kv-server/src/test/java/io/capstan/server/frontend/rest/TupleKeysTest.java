package io.capstan.server.frontend.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.capstan.server.frontend.rest.ApiClient.Watch;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tuple keys, and URLs that a client has cut. In tuples, ' stands for ". */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TupleKeysTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = ApiClient.of(node);
    api.ensure("tagged", "{'mode':'strong','hash_tags':true}").expect(201);
    api.ensure("vectors", "{'mode':'strong'}").expect(201);
    api.ensure("carts", "{'mode':'eventual','siblings':true}").expect(201);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @MethodSource("io.capstan.testing.TupleVectors#lines")
  void aTupleIsStoredAsItsVectorSaysAndReturnedUnchanged(String line) {
    JsonObject vector = OpenApi.parse(line);
    String tuple = URLEncoder.encode(vector.get("tuple").toString(), UTF_8);
    api.put("vectors/keys/-?key_tuple=" + tuple, "v").expect(200);

    JsonObject row = first(api.get("vectors/keys?tuples&level=strong").expect(200).json(), "rows");
    String delete = "{\"writes\":[{\"op\":\"delete\",\"key_tuple\":" + vector.get("tuple") + "}]}";
    api.send("POST vectors/batch", delete).expect(200, "'existed':true");
    assertEquals(vector.get("key"), row.get("key"));
    assertEquals(vector.get("tuple"), row.get("key_tuple"));
  }

  @Test
  void rangesAndReadsTakeTuplesAndReturnThemOnRequest() {
    api.transact(
            "tagged",
            "{'op':'put','key_tuple':[['shop'],9007199254740993],'value':'a'},"
                + "{'op':'put','key_tuple':[['shop'],2],'value':'b'},"
                + "{'op':'put','key_tuple':[['shop2'],2],'value':'c'},"
                + "{'op':'put','key':'plain','value':'d'}")
        .expect(200);
    String large = "'key_tuple':[['shop'],{'int':'9007199254740993'}]";
    String bounds = "start_tuple=" + url("[['shop'],3]") + "&end_tuple=" + url("[['shop2']]");

    assertEquals(List.of("b", "a"), values("tagged/keys?prefix_tuple=" + url("[['shop']]")));
    assertEquals(List.of("a"), values("tagged/keys?" + bounds));
    assertFalse(api.get("tagged/keys?" + bounds).text().contains("key_tuple"));
    assertFalse(api.get("tagged/keys?prefix=plain&tuples").text().contains("key_tuple"));
    api.send("POST tagged/batch?tuples", ("{'gets':[{" + large + "}]}").replace('\'', '"'))
        .expect(200, large);
    for (String step : List.of("'op':'get'," + large, "'op':'scan','prefix_tuple':[['shop']]")) {
      api.send("POST tagged/transact?tuples", ("{'steps':[{" + step + "}]}").replace('\'', '"'))
          .expect(200, large);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"eventual", "history"})
  void aWatchTakesAndReturnsTuples(String keyspace) throws IOException {
    if (keyspace.equals("history")) {
      ApiClient.createWithHistory(node, keyspace, 100);
    }
    try (Watch watch = api.watch(keyspace + "/watch?tuples&prefix_tuple=" + url("[['w']]"))) {
      watch.next("ready");
      api.put(keyspace + "/keys/-?key_tuple=" + url("[['w2'],1]"), "").expect(200);
      api.put(keyspace + "/keys/-?key_tuple=" + url("[['w'],1]"), "").expect(200);
      assertEquals(
          "[[\"w\"],1]", first(watch.next("change").data(), "changes").get("key_tuple").toString());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "['a",
        "['a'",
        "['a']]",
        "['a'] 1",
        "'a'",
        "[]",
        "[[]]",
        "[[null]]",
        "[null]",
        "['a',['b']]",
        "[[['a']]]",
        "[['a',null],'b']",
        "[[null,'a']]",
        "[1.0]",
        "[true]",
        "[9223372036854775808]",
        "['\\ud800']",
        "[{}]",
        "[{'int':1}]",
        "[{'int':'1','uuid':'2'}]",
        "[{'date':'2026-12-31'}]",
        "[{'time':'2026-12-31'}]",
        "[{'double':'1f'}]",
        "[{'uuid':'1-1-1-1-1'}]"
      })
  void aCutOrMalformedTupleIsRefused(String tuple) {
    api.delete("strong/keys?prefix_tuple=" + url(tuple)).expect(400, "prefix_tuple is not a tuple");
  }

  @Test
  void aDeletionThatForgetsTheHashTagIsRefused() {
    api.put("tagged/keys/-?key_tuple=" + url("[['zed'],1]"), "tagged").expect(200);
    api.put("tagged/keys/-?key_tuple=" + url("['zed',1]"), "plain").expect(200);

    api.delete("tagged/keys?prefix_tuple=" + url("['zed']")).expect(400, "prefix_base64=emVkIw");

    api.delete("tagged/keys?prefix_base64=emVkIw").expect(200, "'deleted':1");
    api.delete("tagged/keys?prefix_tuple=" + url("[['zed']]")).expect(200, "'deleted':1");
  }

  @Test
  void textInsteadOfAnArrayIsNamed() {
    api.get("strong/keys?prefix_tuple=acme").expect(400, "expected an array");
  }

  @Test
  void aHugeTupleIsRefusedBeforeItIsEncoded() {
    api.batch("strong", "{'gets':[{'key_tuple':['" + " ".repeat(100_000) + "']}]}")
        .expect(413, "100001");
  }

  @Test
  void aKeyHasOneForm() {
    api.get("strong/keys?prefix=a&prefix_tuple=" + url("['a']")).expect(400, "appears twice");
    api.batch("strong", "{'gets':[{'key':'a','key_tuple':['a']}]}").expect(400, "exclude");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "tagged/keys/-?|[['%s'],1]|%7Bacme|e2FjbWU",
        "strong/keys/-?|['%s',1]|acme|YWNtZQ",
        "eventual/keys/-?|['%s',1]|acme|YWNtZQ",
        "carts/sets/-?element=e&|['%s',1]|acme|YWNtZQ"
      })
  void aCutPrefixDeletesNoOtherTenant(String path, String key, String cut, String onPurpose) {
    for (String tenant : List.of("acme", "acme-eu", "acme2")) {
      api.put(path + "key_tuple=" + url(key.formatted(tenant)), "").expect(200);
    }
    String range = path.split("/", 2)[0] + "/keys?";

    api.delete(range + "prefix=" + cut).expect(400, "# ends a URL", "prefix_base64=" + onPurpose);
    api.delete(range + "prefix_tuple=" + url(key.formatted("acme").replace(",1", "")))
        .expect(200, "'deleted':1,");
    api.delete(range + "prefix=" + cut + "&cursor=").expect(400, "# ends a URL");
    api.delete(range + "prefix_base64=" + onPurpose).expect(200, "'deleted':2,");
  }

  @Test
  @Tag("slow")
  void eachStepAmongTombstonesIsBoundedAndStillNoticesACutPrefix() {
    api.ensure("graves", "{'mode':'eventual'}").expect(201);
    String path = "graves/keys/acme%23" + "k".repeat(4000);
    for (int from = 0; from < 2600; from += 20) { // more bytes of tombstones than a page skips
      int first = from;
      ApiClient.concurrently(20, i -> api.delete(path + (first + i)).expect(200));
    }
    api.put("graves/keys/-?key_tuple=" + url("['acme2',1]"), "v").expect(200);

    ApiClient.Reply step = api.delete("graves/keys?prefix=acme");
    do {
      String cursor = step.expect(200, "'deleted':0,").json().get("cursor").getAsString();
      step = api.delete("graves/keys?prefix=acme&cursor=" + cursor);
    } while (step.response().statusCode() == 200);
    step.expect(400, "# ends a URL");
  }

  @ParameterizedTest
  @CsvSource({
    "DELETE, /keys?prefix={kept, # ends a URL",
    "DELETE, /keys?prefix=%7Bkept, # ends a URL",
    "DELETE, /keys?end=~&start=%7Bkept, # ends a URL",
    "DELETE, /keys?start=%7B%7D&end=%7Bz, # ends a URL",
    "GET, /keys?prefix={kept, # ends a URL",
    "GET, /watch?prefix={kept, # ends a URL",
    "PUT, /keys/{kept, # ends a URL",
    "DELETE, /keys/-?key={kept, # ends a URL",
    "DELETE, /keys?prefix=AT&T, %26",
    "DELETE, /keys/what?now, %3F",
    "DELETE, /keys?prefix_tuple=[\"a+b\"], %2B",
    "DELETE, /keys?prefix=%n00, %25",
    "DELETE, /keys?prefix_base64=, is empty"
  })
  void aUrlThatWasCutOrChangedIsRefusedWithTheCause(String method, String path, String cause)
      throws IOException {
    String response = api.raw(method + " /v1/keyspaces/eventual" + path, "Host: localhost");
    assertTrue(response.startsWith("HTTP/1.1 400") && response.contains(cause), response);
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /keys?prefix=%7Bwho",
    "GET, /keys?prefix={who&limit=5",
    "PUT, /keys/%7Bwhole",
    "PUT, /keys/{whole}",
    "DELETE, /keys?prefix={whole%23",
    "DELETE, /keys?prefix={whole%23}",
    "DELETE, /keys?prefix=whole"
  })
  void aWholeUrlIsServed(String method, String path) throws IOException {
    api.put("strong/keys/whole%231", "").expect(200);
    String response = api.raw(method + " /v1/keyspaces/strong" + path, "Host: localhost");
    assertTrue(response.startsWith("HTTP/1.1 200"), response);
  }

  private static List<String> values(String scan) {
    return ApiClient.column(api.get(scan + "&level=strong").expect(200).json(), "rows", "value");
  }

  private static JsonObject first(JsonObject object, String array) {
    return object.getAsJsonArray(array).get(0).getAsJsonObject();
  }

  private static String url(String tuple) {
    return URLEncoder.encode(tuple.replace('\'', '"'), UTF_8);
  }
}
