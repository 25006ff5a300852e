package io.capstan.spring;

import static io.capstan.spring.Applications.FIRST;
import static io.capstan.spring.Applications.SECOND;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.Session;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SessionTokenFilterTest {
  private static final String HEADER = "Capstan-Session";

  private final Browser browser = new Browser();
  private final Capstan client = FIRST.getBean(Capstan.class);

  @Test
  void theTokenIsSetHoweverTheResponseIsCommitted() {
    Stream<String> commits =
        Stream.of("writer", "stream", "flush", "redirect", "error", "exception", "return")
            .map(by -> "/commit?by=" + by);
    for (String path : Stream.concat(commits, Stream.of("/write", "/async")).toList()) {
      var response = browser.post(FIRST, path);
      String token = client.keyspace("notes").at(Level.STRONG).get("token").orElseThrow();
      assertEquals(List.of(token), response.headers().allValues(HEADER), path);
      assertEquals(1, response.headers().allValues("Set-Cookie").size(), path);
      assertEquals(token, browser.get(SECOND, "/token").body(), path);
      assertEquals(token, new Browser().get(SECOND, "/token", HEADER, token).body(), path);
    }
  }

  @Test
  void anUnchangedSessionSetsNoCookie() {
    browser.post(FIRST, "/write");
    for (String path : List.of("/token", "/browse")) {
      assertEquals(List.of(), browser.get(FIRST, path).headers().allValues("Set-Cookie"));
    }
  }

  @Test
  void aSlowGetDoesNotEraseTheTokenOfAPost() {
    Browser slow = browser.copy();
    String ofGet = slow.get(FIRST, "/view").body();
    String ofPost = browser.post(SECOND, "/write").body();
    browser.cookies.putAll(slow.cookies);
    String merged = browser.get(FIRST, "/token").body();
    assertEquals(client.resumeSession(ofGet, ofPost).text(), merged);
    assertFalse(Set.of(ofGet, ofPost).contains(merged));
  }

  @Test
  void anUnusableTokenIsReportedOnceAndReplaced() {
    String valid = browser.post(FIRST, "/write").body();
    Map.of(
            "garbage",
            "TOKEN_MALFORMED",
            "A".repeat(4000),
            "TOKEN_MALFORMED",
            ofAnotherCluster(valid),
            "TOKEN_FOREIGN")
        .forEach((token, reason) -> {
          browser.cookies.put("CAPSTAN_SESSION.r", token);
          var response = browser.post(FIRST, "/token");
          assertEquals(valid, response.body());
          assertEquals(List.of(reason), response.headers().allValues(HEADER + "-Rejected"));
          assertEquals(
              List.of(), browser.get(FIRST, "/token").headers().allValues(HEADER + "-Rejected"));
          assertEquals(200, new Browser().get(FIRST, "/write", HEADER, token).statusCode());
        });
  }

  @Test
  void aLongTokenIsShortenedAndStillReadsItsWrites() {
    client
        .keyspaces()
        .ensure(KeyspaceSpec.eventual("unsynced").syncInterval(Duration.ofSeconds(1)));
    Keyspace<String, String> rows = client.keyspace("unsynced").at(Level.SESSION);
    Session session = client.newSession();
    IntStream.range(0, 100).forEach(i -> rows.in(session).put("k" + i, "v"));
    assertTrue(session.text().length() > 4096);
    browser.get(FIRST, "/write", HEADER, session.text());
    String cookie = requireNonNull(browser.cookies.get("CAPSTAN_SESSION.r"));
    assertTrue(cookie.length() <= 1600);
    assertEquals(Optional.of("v"), rows.in(client.resumeSession(cookie)).get("k0"));
  }

  /** Changes the cluster's fingerprint, and recomputes the checksum. */
  private static String ofAnotherCluster(String token) {
    byte[] bytes = Base64.getUrlDecoder().decode(token);
    bytes[2]++;
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, bytes.length - 4);
    ByteBuffer.wrap(bytes).putInt(bytes.length - 4, (int) checksum.getValue());
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
