package io.capstan.server.frontend.rest;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.server.frontend.rest.ApiClient.Event;
import io.capstan.server.frontend.rest.ApiClient.Watch;
import io.capstan.server.frontend.rest.PollingInstance.Polled;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The session tokens that cover the changes of watches and polls, on a node with two shards. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ChangeSessionsTest {
  private static final String SESSION = "Capstan-Session";
  private static final String FEED = "{'mode':'strong','feed_millis':3600000}";
  private static final int KEYS = 8;

  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = ApiClient.of(node);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  /** Writes a row, and returns the token of that write. */
  private static String put(String keyspace, String key) {
    return api.put(keyspace + "/keys/" + key, "v").expect(200).header(SESSION);
  }

  private static void assertCovers(String token, String other) {
    SessionToken covering = SessionToken.parse(Base64.getUrlDecoder().decode(token));
    assertEquals(
        covering, covering.merge(SessionToken.parse(Base64.getUrlDecoder().decode(other))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"feed", "history"})
  void eachEventCoversAllEarlierOnesAlthoughWatchesSharePolls(String keyspace) throws IOException {
    api.ensure(keyspace, keyspace.equals("feed") ? FEED : "{'mode':'strong','history':true}")
        .expect(201);
    try (Watch first = api.watch(keyspace + "/watch");
        Watch second = api.watch(keyspace + "/watch")) {
      first.next("ready");
      second.next("ready");
      List<String> writes = new ArrayList<>();
      for (int i = 0; i < KEYS; i++) {
        writes.add(put(keyspace, "k" + i));
        for (Watch watch : List.of(first, second)) {
          String token = watch.next("change").data().get("session").getAsString();
          writes.forEach(write -> assertCovers(token, write));
          api.get(keyspace + "/keys/k" + i + "?level=session", SESSION, token).expect(200);
        }
      }
    }
  }

  @Test
  void anEventCoversItsScannedRows() throws IOException {
    api.ensure("scanned", FEED).expect(201);
    String write = put("scanned", "k");
    try (Watch watch = api.watch("scanned/watch?from=scan")) {
      watch.next("ready");
      Event event = watch.next("change");
      assertCovers(event.data().get("session").getAsString(), write);
    }
  }

  @Test
  void theEventsOfAnEventualKeyspaceHaveNoToken() throws IOException {
    try (Watch watch = api.watch("eventual/watch")) {
      watch.next("ready");
      api.put("eventual/keys/k", "v").expect(200);
      assertFalse(watch.next("change").data().has("session"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"oldest", "scan"})
  void aPollCoversItsChangesAndTheTokenThatWasSent(String from) {
    api.ensure(from, FEED).expect(201);
    String sent = put("eventual", from);
    Map<String, String> writes = new HashMap<>();
    for (int i = 0; i < KEYS; i++) {
      writes.put("k" + i, put(from, "k" + i));
    }
    var instance = new PollingInstance(api, from, 1, ",'from':'" + from + "'");
    while (!writes.isEmpty()) {
      var reply = instance.send("", SESSION, sent).expect(200);
      Polled polled = new Polled(reply.json());
      assertCovers(reply.header(SESSION), sent);
      for (String key : polled.keys()) {
        assertCovers(reply.header(SESSION), requireNonNull(writes.remove(key)));
      }
      if (!polled.keys().isEmpty()) {
        instance.commit(polled).expect(200);
      }
    }
  }
}
