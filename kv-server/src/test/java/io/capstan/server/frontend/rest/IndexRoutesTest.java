package io.capstan.server.frontend.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.gson.JsonObject;
import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The routes of indexes, on a node with several shards. */
@Timeout(120)
class IndexRoutesTest {
  private static final String ORDERS = "orders/indexes/by-status";
  private static final String OPEN = "equal=['open']";

  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = ApiClient.of(node);
    api.ensure("orders", "{'mode':'strong','hash_tags':true}").expect(201);
    put("orders/keys/-?" + encode("key={ann}1"), "{'status':'open','at':'2026-03-05T11:15+01:00'}");
    put("orders/keys/-?" + encode("key_tuple=[['bob'],2]"), "{'status':'open','at':7}");
    put("orders/keys/c", "{'status':'open','at':9007199254740993}");
    put("orders/keys/d", "{'status':'open','at':'2026-03-05T10:30:00Z'}");
    put("orders/keys/e", "{'status':'on hold','at':true}");
    put("orders/keys/text", "not JSON");
    put("orders/keys/huge", "{'status':'" + "x".repeat(2000) + "','at':1}");
    put(ORDERS, "{'fields':['/status','/at']}");
    awaitReady(ORDERS);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void theStatusCountsTheRowsWithoutEntries() {
    String[] status = {
      "'name':'by-status','fields':['/status','/at'],'id':",
      "'ready':true,'shards':2,'ready_shards':2",
      "'silent_shards':[],'indexed_rows':5,'skipped_rows':1,'oversized_rows':1"
    };
    api.get(ORDERS).expect(200, status);
    api.get("orders/indexes").expect(200, status);
    api.get("orders").expect(200, "'indexes':[{'name':'by-status','fields':['/status','/at']}]");
  }

  @Test
  void conditionsSelectRowsInTheOrderOfTheIndex() {
    String bob = "{bob#}%n0000000000000000002#";
    assertEquals(List.of("e", bob, "c", "{ann}1", "d"), keys(""));
    assertEquals(List.of("d", "{ann}1", "c", bob), keys(OPEN + "&reverse=true"));
    assertEquals(List.of("e"), keys("equal=['on hold',true]"));
    assertEquals(List.of("e"), keys("starts_with=on h"));
    assertEquals(List.of(bob), keys(OPEN + "&start=7.0&end=9007199254740993"));
    assertEquals(List.of("c"), keys(OPEN + "&start=9007199254740993"));
    assertEquals(List.of("d"), keys(OPEN + "&start='2026-03-05T11:20:00+01:00'"));
    assertEquals(List.of("{ann}1"), keys("tag=ann"));
    assertEquals(List.of("{ann}1"), keys("tag={ann}"));
    assertEquals(List.of("{ann}1"), keys("tag_base64=YW5u"));
    assertEquals(List.of(bob), keys("tag_tuple=['bob']"));
    assertEquals(List.of(bob), keys("tag_tuple=[['bob']]"));
    assertFalse(query(OPEN + "&keys_only=true").expect(200).text().contains("value"));
    query("tag_tuple=['bob']&tuples=true").expect(200, "'key_tuple':[['bob'],2]", "'value':");
  }

  @Test
  void aCursorContinuesOnlyItsQuery() {
    String cursor = "&cursor=" + query(OPEN + "&limit=2").json().get("cursor").getAsString();
    assertEquals(List.of("{ann}1", "d"), keys(OPEN + cursor));
    assertEquals(List.of("d"), keys(OPEN + "&start='2026-03-05T10:20Z'" + cursor));
    for (String other : List.of("equal=['paid']", OPEN + "&reverse=true", OPEN + "&tag=ann")) {
      query(other + cursor).expect(400, "not from this query");
    }
    query(OPEN + cursor.substring(0, cursor.length() - 4)).expect(400, "is incomplete");
    api.get("orders/keys?" + cursor).expect(400, "not from this scan");
  }

  @Test
  void aHeldSnapshotReturnsAMovingRowOnce() {
    api.ensure("ranks", "{'mode':'strong','indexes':[{'name':'all','fields':['']}]}").expect(201);
    awaitReady("ranks/indexes/all");
    for (int i = 1; i <= 3; i++) {
      put("ranks/keys/k" + i, "" + i);
    }
    String rows = "ranks/indexes/all/rows?limit=1&snapshot=1m";
    JsonObject page = api.get(rows).expect(200).json();
    put("ranks/keys/k1", "9");
    List<String> values = new ArrayList<>(ApiClient.column(page, "rows", "value"));
    while (page.has("cursor")) {
      page = api.get(rows + "&cursor=" + page.get("cursor").getAsString()).expect(200).json();
      values.addAll(ApiClient.column(page, "rows", "value"));
    }
    assertEquals(List.of("1", "2", "3"), values);
  }

  @Test
  void aMalformedQueryIsRefused() {
    for (String equal : List.of("open", "'open'", "", "[null]", "[[1]]", "['a'", "[1] 2", "[01]")) {
      query("equal=" + equal).expect(400, "expected a JSON array");
    }
    for (String start : List.of("2026-03-05", "[1]", "", "null", "1 2")) {
      query("start=" + start).expect(400, "in double quotes");
    }
    query("equal=['\\ud83d']").expect(400, "surrogate");
    query("equal=[1,2,3]").expect(400, "has 2 fields");
    query("equal=['" + "x".repeat(2000) + "']").expect(413, "ENTRY_BYTES_MAX");
    query("start_tuple=[1]").expect(400, "unexpected parameter");
    query("tag={ann}1").expect(400, "braces");
    query("tag={}").expect(400, "empty");
    query("tag_tuple=[['bob'],2]").expect(400, "no others");
    query("tag_tuple=[['bob',null]]").expect(400, "all components");
    api.get(ORDERS + "/rows?starts_with=%FF").expect(400, "UTF-8");
    api.get(ORDERS + "/rows?start=%222026-03-05T11:20+01:00%22").expect(400, "ambiguous +");
    api.get("orders/indexes/status/rows").expect(404, "INDEX_UNKNOWN", "by-status");
    api.get("orders/indexes/status").expect(404, "INDEX_UNKNOWN", "by-status");
    api.get("orders/indexes/").expect(400, "index name");
    api.get(ORDERS + "/keys").expect(404, "PATH_UNKNOWN");
    api.get("eventual/indexes/any/rows").expect(422, "EVENTUAL");
  }

  @Test
  void anIndexIsCreatedOnceAndDropped() {
    String path = "strong/indexes/by-a";
    put(path, "{'fields':['/a']}");
    put(path, "{'name':'by-a','fields':['/a']}");
    send(path, "{'fields':['/b']}").expect(409, "INDEX_EXISTS");
    api.delete(path).expect(200, "'existed':true");
    api.delete(path).expect(200, "'existed':false");
    api.get("strong/indexes").expect(200, "{'indexes':[]}");
    api.get(path + "/rows").expect(404, "INDEX_UNKNOWN");
    api.delete("absent/indexes/by-a").expect(404, "KEYSPACE_UNKNOWN");
  }

  @Test
  void aRepeatedDropWithAnIdSparesANewerIndex() {
    api.ensure("drops", "{'mode':'strong'}").expect(201);
    String path = "drops/indexes/by-a";
    int id = send(path, "{'fields':['/a']}").expect(200).json().get("id").getAsInt();
    api.delete(path + "?id=" + (id + 1)).expect(404, "nothing was dropped");
    api.delete(path + "?id=" + id).expect(200, "'existed':true");
    put(path, "{'fields':['/b']}");
    api.delete(path + "?id=" + id).expect(200, "'existed':true");
    api.get(path).expect(200, "'/b'");
  }

  @Test
  void aMalformedDefinitionIsRefused() {
    String path = "strong/indexes/bad";
    for (String body : List.of("", "[]", "{'fields':'/a'}", "{'fields':[1]}")) {
      send(path, body).expect(400, "an index is a JSON object");
    }
    send(path, "{}").expect(400, "at least one field");
    send(path, "{'fields':['a']}").expect(400, "not a JSON pointer");
    send(path, "{'fields':['/a'],'unique':true}").expect(400, "unexpected field");
    send(path, "{'name':'good','fields':['/a']}").expect(400, "differs from the path");
    send(path, "{'fields':['/a']").expect(400, "not valid JSON");
    send("eventual/indexes/by-a", "{'fields':['/a']}").expect(422, "EVENTUAL");
  }

  @Test
  void theDescriptionOfAKeyspaceCreatesACopyWithItsIndexes() {
    String copy = api.get("orders").text().replace("\"orders\"", "\"copy\"");
    api.put("copy", copy).expect(201, "'indexes':[{'name':'by-status'");
    api.put("copy", copy).expect(200);
    api.put("copy", copy.replace("/at", "/other")).expect(409, "INDEX_EXISTS");
    api.put("copy", copy.replace("by-status", "second")).expect(200, "by-status", "second");
    api.get("copy/indexes").expect(200, "by-status", "second");

    String index = "'indexes':[{'name':'a','fields':['/a']}]}";
    api.ensure("refused", "{'mode':'eventual'," + index).expect(422, "EVENTUAL");
    api.ensure("refused", "{'mode':'strong','history':true," + index).expect(422, "history");
    api.get("refused").expect(404);
  }

  private static void awaitReady(String index) {
    Await.until("the index is ready", () -> api.get(index).text().contains("\"ready\":true"));
  }

  private static List<String> keys(String parameters) {
    return ApiClient.column(query(parameters).expect(200).json(), "rows", "key");
  }

  private static Reply query(String parameters) {
    return api.get(ORDERS + "/rows?" + encode(parameters));
  }

  private static String encode(String parameters) {
    return URLEncoder.encode(parameters.replace('\'', '"'), UTF_8)
        .replace("%3D", "=")
        .replace("%26", "&");
  }

  private static void put(String path, String body) {
    send(path, body).expect(200);
  }

  private static Reply send(String path, String body) {
    return api.put(path, body.replace('\'', '"'));
  }
}
