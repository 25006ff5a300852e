package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.limits.Limits;
import io.capstan.server.frontend.http.RawClients;
import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Single keys and malformed requests, against a running node. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KeyRoutesTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--http-allowed-hosts=lb.example,*.svc");
    api = ApiClient.of(node);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"strong", "eventual"})
  void aValueIsWrittenReadAndDeleted(String keyspace) {
    String path = keyspace + "/keys/page.html";
    Reply put = api.put(path + "?ttl=1h", "<b>a+%20", "Content-Type", "text/html").expect(200);
    Reply get = api.get(path + "?level=session", "Capstan-Session", put.header("Capstan-Session"));
    assertEquals("<b>a+%20", get.expect(200).text());
    assertEquals(put.header("ETag"), get.header("ETag"));
    assertEquals("nosniff", get.header("X-Content-Type-Options"));
    assertTrue(get.header("Capstan-Receipt").contains("\"level_asked\":\"session\""));
    assertFalse(get.header("Capstan-Receipt").contains("stages"));
    assertTrue(
        api.get(path, "Capstan-Stages", "true").header("Capstan-Receipt").contains("\"stages\""));
    assertTrue(Instant.parse(get.header("Capstan-Expires-At")).isAfter(Instant.now()));
    assertEquals("8", api.send("HEAD " + path, "").expect(200).header("Content-Length"));

    api.send("DELETE " + path, "").expect(200, "'existed':true");
    assertNotEquals("", api.get(path).expect(404, "ROW_ABSENT").header("Capstan-Session"));
    api.put(path, "").expect(200);
    assertEquals("", api.get(path).expect(200).text());
  }

  @ParameterizedTest
  @CsvSource({
    "a/b//,a%2Fb%2F%2F",
    "a+b,a%2Bb",
    "a%20b,a+b",
    "%00%FF%0A,%00%ff%0a",
    "..,..",
    "x/../y,x/../y",
    "%2541,%2541",
    "-,-",
    "a;b=c,a;b=c"
  })
  void aKeyIsTheSameInThePathAndTheQuery(String inPath, String inQuery) {
    api.put("strong/keys/" + inPath, inPath, "If-None-Match", "*").expect(200);
    assertEquals(inPath, api.get("strong/keys/-?key=" + inQuery).expect(200).text());
  }

  @Test
  void aTouchChangesOnlyTheExpiry() {
    api.post("strong/touch/t%FF?ttl=1h").expect(404, "ROW_ABSENT");
    api.put("strong/keys/t%FF", "kept").expect(200);
    Reply touch = api.post("strong/touch/t%FF?ttl=1h", "Idempotency-Key", "touch").expect(200);
    api.post("strong/touch/t%FF").expect(400, "either a ttl");
    api.post("strong/touch/t%FF?ttl=1s&forever").expect(400, "either a ttl");
    Reply row = api.get("strong/keys/t%FF").expect(200, "kept");
    assertEquals(touch.header("ETag"), row.header("ETag"));
    assertNotEquals("", row.header("Capstan-Expires-At"));

    api.post("strong/touch/t%FF?forever").expect(200);
    api.post("strong/touch/t%FF?ttl=1h", "Idempotency-Key", "touch").expect(200);
    assertEquals("", api.get("strong/keys/t%FF").expect(200).header("Capstan-Expires-At"));
    api.post("eventual/touch/t?ttl=1h").expect(422, "STRONG");
  }

  @Test
  void theLargestKeysAndSessionFit() {
    String session = "";
    for (int i = 0; i <= SessionToken.KEYS_MAX; i++) {
      session =
          api.put("eventual/keys/s" + i + "?quorum=one", "", "Capstan-Session", session)
              .expect(200)
              .header("Capstan-Session");
    }
    String key = "%FE".repeat(Limits.KEY_BYTES_MAX);
    api.put("eventual/keys/" + key, "v", "Capstan-Session", session).expect(200);
    String scan = "eventual/keys?prefix=%s&start=%s&end=%s%%00".formatted(key, key, key);
    api.get(scan, "Capstan-Session", session).expect(200, "'key_base64':'/v7+");
    api.put("eventual/keys/x" + key, "v").expect(413, "4097");
  }

  @Test
  void etagsMakeReadsAndWritesConditional() {
    String path = "strong/keys/conditional";
    api.put(path, "0", "If-Match", "*").expect(412, "does not exist");
    String first = api.put(path, "1", "If-None-Match", "*").expect(200).header("ETag");
    api.put(path, "x", "If-None-Match", "*").expect(412);
    api.get(path, "If-None-Match", "\"other\", W/" + first).expect(304);
    String second = api.put(path + "?ttl=1h", "2", "If-Match", first).expect(200).header("ETag");

    assertEquals(second, api.put(path, "x", "If-Match", first).expect(412).header("ETag"));
    api.put(path, "x", "If-Match", "\"nonsense\"").expect(412);
    api.get(path, "If-Match", first).expect(412);
    api.send("DELETE " + path, "", "If-Match", first).expect(412);
    assertNotEquals(
        "", api.get(path, "If-None-Match", first).expect(200, "2").header("Capstan-Expires-At"));
    api.send("DELETE " + path, "", "If-Match", second.replace("\"", "")).expect(200);
    api.get(path).expect(404);
    api.put("eventual/keys/k", "", "If-None-Match", "*").expect(422, "STRONG keyspace");
  }

  @Test
  void anIncrementIsExactAndARetryCountsOnce() {
    String line = "POST strong/increment/n?by=" + Long.MAX_VALUE;
    api.send(line, "", "Idempotency-Key", "a").expect(200, "'value':9223372036854775807");
    api.send(line, "", "Idempotency-Key", "\"a\"").expect(200, "'9223372036854775807'");
    api.send("POST strong/increment/n", "", "Idempotency-Key", "a").expect(422, "REUSED");
    api.send("POST strong/increment/n", "").expect(409, "NUMBER_OVERFLOW");
    api.send("POST strong/increment/n", "-5").expect(400, "takes no body");
  }

  @Test
  void aBodyMayBeChunkedOrAnnouncedButIsNeverTruncated() {
    byte[] value = new byte[Limits.VALUE_BYTES_MAX];
    new Random(1).nextBytes(value);
    api.send(chunked(value).expectContinue(true)).expect(200);
    api.send(chunked(new byte[2 * value.length])).expect(413);
    api.put("strong/keys/large", "x".repeat(value.length + 1)).expect(413, "1048576");
    assertArrayEquals(value, api.get("strong/keys/large").response().body());
  }

  private static HttpRequest.Builder chunked(byte[] value) {
    return api.request(
        "PUT strong/keys/large",
        BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(value)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PUT strong/keys/k?tll=1s                        | 400 | parameter 'tll'
          PUT strong/keys/k?ttl=1s&ttl=2s                 | 400 | appears twice
          PUT strong/keys/k?ttl=30                        | 400 | with a unit
          PUT strong/keys/k?ttl=                          | 400 | with a unit
          PUT strong/keys/k?ttl=0                         | 400 | from 1ms
          PUT strong/keys/k?quorum=all                    | 400 | only to EVENTUAL
          PUT strong/keys/k?key=other                     | 400 | both have a key
          DELETE strong/keys/                             | 400 | the key is empty
          PUT strong/keys                              | 405 | only GET
          GET strong/keys/k?level=best                    | 400 | [strong, session, bounded, eventual]
          GET strong/keys/k?level=bounded                 | 400 | max_staleness
          GET eventual/keys/k?level=strong                | 422 | LEVEL_UNSUPPORTED
          GET strong/keys?limit=1001                      | 400 | from 1 to 1000
          GET strong/keys?reverse=maybe                   | 400 | true or false
          GET strong/keys?cursor=abc                      | 400 | not from this scan
          POST strong/increment/k?by=9223372036854775808  | 400 | expected an integer
          GET none/keys/k                                 | 404 | KEYSPACE_UNKNOWN
          GET strong/key/k                                | 404 | PATH_UNKNOWN
          GET /api/playground/v1/keyspaces                | 403 | playground=true
          """)
  void anInvalidRequestIsRefusedWithTheReason(String line, int status, String message) {
    api.send(line, "").expect(status, message, "'outcome':'refused','retryable':false");
  }

  @ParameterizedTest
  @CsvSource({
    "If-Match,'',400",
    "If-Match,'a,b',412",
    "If-Match,'a,*',400",
    "If-Match,W/a,400",
    "If-None-Match,a,400",
    "Idempotency-Key,'',400",
    "Capstan-Session,?,400",
    "Capstan-Session,AAAA,400",
    "Capstan-Forward,no,400",
    "Capstan-Stages,yes,400",
    "Content-Range,bytes 0-0/9,400",
    "Content-Encoding,gzip,415",
    "Origin,http://other.example,403",
    "Origin,null,403"
  })
  void aBadHeaderPreventsTheWrite(String name, String value, int status) {
    api.put("strong/keys/unwritten", "v", name, value).expect(status);
    api.get("strong/keys/unwritten").expect(404);
  }

  @ParameterizedTest
  @CsvSource({
    "LB.example.:443,{a}|é,ROW_ABSENT",
    "capstan.prod.svc,k,ROW_ABSENT",
    "[::1]:7600,k,ROW_ABSENT",
    "localhost,100%,INVALID_ARGUMENT",
    "xlb.example,k,http-allowed-hosts",
    "notsvc,k,http-allowed-hosts"
  })
  void hostsAndUnencodedPathsAreChecked(String host, String key, String expected)
      throws IOException {
    try (RawClients clients = new RawClients()) {
      String request =
          "GET /v1/keyspaces/strong/keys/" + key + " HTTP/1.0\r\nHost: " + host + "\r\n\r\n";
      String response = RawClients.rest(clients.send(api.port(), Optional.empty(), request));
      assertTrue(response.contains(expected), response);
    }
  }

  @Test
  void aWriteMatchesAnyOfSeveralTagsAndIsSafeToRetry() {
    String path = "strong/keys/several";
    String old = api.put(path, "1").header("ETag");
    String tags = "\"00\", " + old + ", " + api.put(path, "2").header("ETag");
    String[] headers = {"If-Match", tags, "Idempotency-Key", "several"};

    String written = api.put(path, "3", headers).expect(200).header("ETag");
    assertEquals(written, api.put(path, "3", headers).expect(200).header("ETag"));
    api.put(path, "other", headers).expect(422);
    assertEquals(written, api.put(path, "4", "If-Match", tags).expect(412).header("ETag"));
    api.delete(path, "If-Match", tags + ", " + written).expect(200);
    api.get(path).expect(404);
  }
}
