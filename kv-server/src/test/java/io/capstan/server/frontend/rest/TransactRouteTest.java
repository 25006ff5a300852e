package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions, against a running node with several shards. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TransactRouteTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=3");
    api = ApiClient.of(node);
    ApiClient.createWithHistory(node, "tagged", 1000);
    var unused =
        node.admin()
            .createKeyspace(
                CreateKeyspaceRequest.newBuilder()
                    .setName("other")
                    .setMode(Mode.MODE_STRONG)
                    .build());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void everyKindOfStepHasItsResult() {
    api.transact("strong", steps(4, "{'op':'put','key':'a#','value':'old'}")).expect(200);
    String version = api.get("strong/keys/a0?level=strong").header("ETag").replace("\"", "");
    Reply written =
        api.transact(
            "strong",
            """
            {'op':'put','keyspace':'other','key':'a0','value':'new','ttl':'1h'},
            {'op':'check','key':'a0','if_version':'%s'},{'op':'check','key':'none','if_exists':false},
            {'op':'put','key':'a1','value_base64':'/w==','if_value':'old'},
            {'op':'delete','key':'a2'},{'op':'delete','key':'a3','if_exists':true},
            {'op':'increment','key':'a4','by':-7}
            """
                .formatted(version));
    written.expect(
        200,
        "{'version':'" + version + "'},{}",
        "'existed':true},{'superseded':false,'existed':true}",
        "'value':-7");

    Reply rows =
        api.transact(
                "strong",
                steps(5, "{'op':'get','key':'a#'}") + ",{'op':'get','keyspace':'other','key':'a0'}")
            .expect(200, "'old'", "'/w=='", "'-7'", "'new'", "expires_at");
    assertEquals(
        List.of("true", "true", "false", "false", "true", "true"),
        ApiClient.column(rows.json(), "results", "found"));
    for (Reply reply : List.of(written, rows)) {
      assertEquals(
          "strong",
          OpenApi.parse(reply.header("Capstan-Receipt")).get("level_given").getAsString());
      assertNotEquals("", reply.header("Capstan-Session"));
      api.get("strong/keys/a4?level=session", "Capstan-Session", reply.header("Capstan-Session"))
          .expect(200, "-7");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"increment", "get"})
  void aFailedConditionIsNamedAndNothingIsWritten(String op) {
    api.transact(
            "strong",
            steps(12, "{'op':'" + op + "','key':'b#'}")
                + ",{'op':'check','keyspace':'other','key':'b','if_exists':true}")
        .expect(412, "steps[12]", "'index':12");
    api.get("strong/keys?prefix=b&level=strong").expect(200, "'rows':[]");
  }

  @Test
  void everyKindOfPutCanKeepTheExpiry() {
    api.put("strong/keys/login?keep_expiry&ttl=1h", "0").expect(200);
    String expiry = api.get("strong/keys/login?level=strong").header("Capstan-Expires-At");
    assertNotEquals("", expiry);

    api.put("strong/keys/login?keep_expiry=true&ttl=9d", "1").expect(200);
    api.put("strong/keys/login?keep_expiry", "2", "If-Match", "*").expect(200);
    api.batch("strong", "{'writes':[{'op':'put','key':'login','value':'3','keep_expiry':true}]}")
        .expect(200);
    api.transact(
            "strong",
            steps(8, "{'op':'delete','key':'none#'}")
                + ",{'op':'put','key':'login','value':'4','if_value':'3','keep_expiry':true}")
        .expect(200);

    assertEquals(
        expiry,
        api.get("strong/keys/login?level=strong").expect(200, "4").header("Capstan-Expires-At"));
    api.put("eventual/keys/login?keep_expiry", "0").expect(422, "needs a STRONG keyspace");
  }

  @Test
  void aRetryWithAnIdempotencyKeyIsAppliedOnce() {
    String steps = steps(12, "{'op':'increment','key':'c#'}");
    Reply first = api.transact("strong", steps, "Idempotency-Key", "once").expect(200);
    assertEquals(first.text(), api.transact("strong", steps, "Idempotency-Key", "once").text());
    api.transact("strong", steps.replace("c11", "c12"), "Idempotency-Key", "once")
        .expect(422, "IDEMPOTENCY_KEY_REUSED");
    assertEquals(
        Collections.nCopies(12, "1"),
        ApiClient.column(api.get("strong/keys?prefix=c&level=strong").json(), "rows", "value"));
  }

  @Test
  void theLimitsAreEnforced() {
    api.transact("strong", steps(512, "{'op':'delete','key':'d#'}")).expect(200);
    api.transact("strong", steps(513, "{'op':'delete','key':'d#'}")).expect(413, "512");
    String large = "x".repeat(1 << 20);
    api.transact("strong", steps(5, "{'op':'put','key':'d#','value':'" + large + "'}"))
        .expect(413, "LIMIT_EXCEEDED");
    IntStream.range(0, 9).forEach(i -> api.put("strong/keys/d" + i, large).expect(200));
    assertEquals(413, api.transact("strong", steps(9, "{'op':'get','key':'d#'}")).status());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                                                  | 400 | is empty
          {'key':'k'}                                                         | 400 | check, get or advance
          {'op':'increment','key':'k','min':2,'max':1}                        | 400 | max cannot be
          {'op':'scan','key':'k'}                                             | 400 | does not take [key]
          {'op':'scan','limit':0}                                             | 400 | limit cannot be
          {'op':'scan'},{'op':'delete','key':'l'}                             | 400 | write
          {'op':'check_range'}                                                | 400 | rows is missing
          {'op':'check_range','rows':[{'key':'k'}]}                           | 400 | needs its version
          {'op':'check_range','rows':[{'rows':[]}]}                           | 400 | unexpected field
          {'op':'check_range','rows':[1]}                                     | 400 | expected an object
          {'op':'scan','keyspace':'eventual'}                                 | 422 | is EVENTUAL
          {'op':'check','key':'k'}                                            | 400 | steps[0]: a check needs
          {'op':'get','key':'k','if_exists':true}                             | 400 | does not take [if_exists]
          {'op':'get','key':'k','keyspace':''}                                | 400 | steps[0]
          {'op':'get','key':'k'},{'op':'delete','key':'l'}                    | 400 | both get and write
          {'op':'get','key':'k'},{'op':'get','key':'k','keyspace':'strong'}   | 400 | each key once
          {'op':'get','key':'k'},{'op':'get','key':'k','keyspace':'missing'}  | 404 | KEYSPACE_UNKNOWN
          {'op':'get','key':'k'},{'op':'get','key':'k','keyspace':'eventual'} | 422 | is EVENTUAL
          {'op':'delete','key':'k','keyspace':'eventual'}                     | 422 | is EVENTUAL
          {'op':'delete','key':'k','keyspace':'tagged'}                       | 422 | has history
          """)
  void anInvalidTransactionIsRefused(String steps, int status, String message) {
    api.transact("strong", steps).expect(status, message);
  }

  @ParameterizedTest
  @CsvSource({"false, 1x, 8x", "true, 8x, 1x"})
  void theCheckOfAScanCoversItsPage(boolean reverse, String inside, String outside) {
    String put = "{'op':'put','keyspace':'other','key':'" + reverse + "/#','value':'v'}";
    api.transact("strong", steps(10, put)).expect(200);
    String scan = "{'op':'scan','prefix':'%s/','limit':4,'reverse':%s}".formatted(reverse, reverse);
    var page =
        api.transact("other", scan)
            .expect(200, "'next':")
            .json()
            .getAsJsonArray("results")
            .get(0)
            .getAsJsonObject();
    assertEquals(4, page.getAsJsonArray("rows").size());
    String check = page.get("check").toString();

    api.transact("strong", check + "," + put.replace("#", outside)).expect(200);
    api.transact("strong", check).expect(200);
    api.transact("strong", check + "," + put.replace("#", inside)).expect(200);
    api.transact("strong", put + "," + check).expect(412, "'index':1");
    api.transact("strong", check).expect(412, "'index':0");
  }

  @Test
  void anIncrementOutOfBoundsFailsItsTransaction() {
    api.put("strong/keys/stock", "1").expect(200);
    String buy =
        "{'op':'increment','key':'sold','max':'5'},{'op':'increment','key':'stock','by':-1,'min':0}";
    api.transact("strong", buy).expect(200, "[{},{}]");
    api.transact("strong", buy).expect(412, "'index':1");
    assertEquals("1", api.get("strong/keys/sold?level=strong").text());
    api.batch("strong", "{'writes':[" + buy + "]}").expect(400, "use /transact");
  }

  /** Repeats a step, with its position in place of #. */
  private static String steps(int count, String step) {
    return IntStream.range(0, count)
        .mapToObj(i -> step.replace("#", Integer.toString(i)))
        .collect(Collectors.joining(","));
  }
}
