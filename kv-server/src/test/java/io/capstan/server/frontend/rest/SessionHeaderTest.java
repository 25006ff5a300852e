package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lists of session tokens, and the tokens that the Java client exports. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SessionHeaderTest {
  private static final String SESSION = "Capstan-Session";

  private static TestNode node;
  private static ApiClient api;
  private static SessionToken strong;
  private static SessionToken eventual;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true");
    api = ApiClient.of(node);
    strong = token(api.put("strong/keys/k", "1").expect(200));
    eventual = token(api.put("eventual/keys/k", "1").expect(200));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void resultsAndErrorsCoverEveryToken() {
    SessionToken elsewhere = merged("", "").withStrong(77, 5);
    String list = text(strong) + ", " + text(eventual) + "," + text(elsewhere);
    for (Reply reply :
        List.of(
            api.get("strong", SESSION, list).expect(200),
            api.get("strong/keys/k", SESSION, list).expect(200),
            api.get("eventual/keys", SESSION, list).expect(200),
            api.put("eventual/keys/other", "", SESSION, list).expect(200),
            api.transact("strong", "{'op':'get','key':'k'}", SESSION, list).expect(200),
            api.get("strong/keys/absent", SESSION, list).expect(404),
            api.get("absent/keys/k", SESSION, list).expect(404),
            api.put("strong/keys/k", "", SESSION, list, "If-None-Match", "*").expect(412))) {
      SessionToken answer = token(reply);
      assertEquals(answer, answer.merge(strong).merge(eventual).merge(elsewhere));
    }
  }

  @Test
  void aListWithABadTokenIsRefusedAndNotEchoed() {
    String foreign = text(SessionToken.empty(1).withStrong(1, 1));
    for (String bad : List.of("!", text(strong).substring(0, 12), foreign)) {
      String list = text(strong) + "," + bad;
      assertEquals("", api.get("strong", SESSION, list).expect(400, "TOKEN_").header(SESSION));
      api.send("POST /v1/session", list).expect(400, "TOKEN_");
    }
  }

  @Test
  void aNewJavaSessionIsAccepted() {
    String unbound = text(SessionToken.empty(0));
    api.get("strong/keys/k", SESSION, unbound).expect(200);
    assertEquals(strong, merged("", unbound + "," + text(strong)));
    assertTrue(merged("", "").isEmpty());
  }

  @Test
  void aJavaSessionWithATransactionInDoubtKeepsReadingAtLevelStrong() {
    String inDoubt = text(merged("", "").withUnknownFloors());
    assertEquals(inDoubt, text(merged("?in_doubt", "")));
    for (String list : List.of(inDoubt, inDoubt + "," + text(eventual))) {
      Reply reply = api.get("strong/keys/k", SESSION, list).expect(200);
      String receipt = reply.header("Capstan-Receipt");
      assertTrue(receipt.contains("\"level_given\":\"strong\""), receipt);
      assertTrue(token(reply).hasUnknownFloors());
    }
  }

  @Test
  void tokensThatExceedAHeaderAreMergedAndShortened() {
    Stamp stamp = eventual.latestStamp().orElseThrow();
    SessionToken large = strong;
    for (int key = 0; key < SessionToken.KEYS_MAX; key++) {
      large = large.withStamp(1000, key, stamp);
    }
    String list = (text(large) + ",").repeat(4) + text(strong.withStrong(77, 5));
    assertTrue(list.length() > 16 << 10);
    assertEquals(large.withStrong(77, 5), merged("", list));

    SessionToken cookie = merged("?max_length=1000", list);
    assertTrue(text(cookie).length() <= 1000);
    assertEquals(stamp, cookie.evictedIn(1000).orElseThrow());
    assertNotEquals(0, cookie.strongFloor(77));
    api.send("POST /v1/session?max_length=99", list).expect(400, "max_length");
    api.send("POST /v1/session", "", SESSION, text(strong)).expect(400, SESSION);
  }

  private static SessionToken merged(String query, String list) {
    Reply reply = api.send("POST /v1/session" + query, list).expect(200);
    return parse(reply.json().get("token").getAsString());
  }

  private static SessionToken token(Reply reply) {
    return parse(reply.header(SESSION));
  }

  private static SessionToken parse(String text) {
    return SessionToken.parse(Base64.getUrlDecoder().decode(text));
  }

  private static String text(SessionToken token) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token.toBytes());
  }
}
