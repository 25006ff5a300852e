package io.capstan.server.frontend.console.playground;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.security.KnownUser;
import io.capstan.server.testing.Await;
import io.capstan.v1.Role;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PlaygroundTest {
  private static final String JSON = "application/json";
  private static final String MARKUP = "<script>alert('k')</script>";

  private final Playground playground = Playgrounds.on();

  @Test
  void aRowIsWrittenReadAndDeletedWithReceipts() {
    String put = rows("'keyspace':'eventual','verb':'put','key':'k','value':'v','quorum':'all'");
    assertHas(put, "'asked':'n1','mode':'eventual','holders':[");
    assertHas(put, "'superseded':false");
    assertHas(put, "'path':'quorum','replicas':['n1','n2'],'replicas_needed':2,'hinted':[]");
    String get = rows("'keyspace':'eventual','verb':'get','key':'k','level':'eventual'");
    assertHas(get, "'found':true,'value':'v','escaped':false");
    assertHas(get, "'level_asked':'eventual','level_given':'eventual','served_by':'n1'");
    rows("'keyspace':'eventual','verb':'delete','key':'k'");
    assertHas(rows("'keyspace':'eventual','verb':'get','key':'k'"), "'found':false");
  }

  @Test
  void markupInKeysAndValuesIsReturnedVerbatim() {
    String row = "'keyspace':'eventual','key':\"" + MARKUP + "\"";
    rows(row + ",'verb':'put','value':\"" + MARKUP + "\"");
    assertHas(rows(row + ",'verb':'get'"), "'value':\"" + MARKUP + "\"");
  }

  @Test
  void binaryValuesAreEscaped() {
    byte[] bytes = {'a', (byte) 0xFF};
    Playground withBytes = new Playgrounds().with("--playground=true").withRow("k", bytes).open();
    Reply reply = Playgrounds.send(withBytes, row("'keyspace':'strong','verb':'get','key':'k'"));
    assertHas(reply.json(), "'value':'a\\\\377','escaped':true");
  }

  @Test
  void aCoordinatorErrorIsReturnedWithItsCode() {
    String strong = rows("'keyspace':'eventual','verb':'get','key':'k','level':'strong'");
    assertHas(strong, "'error':{'code':'LEVEL_UNSUPPORTED','message':'keyspace 'eventual'");
    String unknown = rows("'keyspace':'none','verb':'get','key':'k'");
    assertHas(unknown, "'mode':'','holders':[]");
    assertHas(unknown, "'code':'KEYSPACE_UNKNOWN'");
  }

  @Test
  void aReturnedSessionTokenIsAcceptedInTheNextRequest() {
    String put = rows("'keyspace':'strong','verb':'put','key':'k','value':'v'");
    Matcher session = Pattern.compile("\"session\":\"([^\"]+)\"").matcher(put);
    assertTrue(session.find(), put);
    String get = "'keyspace':'strong','verb':'get','key':'k','level':'session','session':'%s'";
    assertHas(rows(get.formatted(session.group(1))), "'level_given':'session'");
    assertRefused(400, "\"session\" is not a valid session token", get.formatted("?"));
  }

  @Test
  void malformedRequestsAreRefusedWithTheReason() {
    assertRefused(400, "\"verb\" must be get, put or delete", "'keyspace':'strong','key':'k'");
    assertRefused(400, "\"verb\" cannot be \"drop\"", "'verb':'drop'");
    assertRefused(400, "\"level\" cannot be \"best\"", "'verb':'get','level':'best'");
    assertRefused(400, "a level applies only to reads", "'verb':'put','level':'strong'");
    assertRefused(400, "unknown field \"ttl\"; expected one of", "'verb':'put','ttl':'1'");
    assertRefused(400, "\"key\" must be a string", "'verb':'get','key':7");
    assertRefused(400, "the key is empty", "'verb':'get','keyspace':'strong'");
    assertRefused(400, "cannot be read", "'verb':");
  }

  @Test
  void anOversizedRequestIsRefused() {
    PostRequest much = Playgrounds.posted(Playground.ROWS, "x".repeat(PostRequest.BODY_MAX + 1));
    assertRefused(playground, much, 400, "more than 65536 bytes");
  }

  @Test
  void aDisabledPlaygroundRefusesWrites() {
    Playground off = Playgrounds.off();
    PostRequest put = Playgrounds.posted(Playgrounds.HOST, "", JSON, "");
    assertRefused(off, put, 403, "playground=true");
    assertEquals("{\"on\":false}\n", Await.result(off.get(Playground.ROWS).orElseThrow()).json());
  }

  @Test
  void crossOriginRequestsAreRefused() {
    String own = Playgrounds.HOST;
    assertServed(Playgrounds.posted(own, "http://" + own, JSON, ""));
    assertServed(Playgrounds.posted("localhost:7600", "", JSON + "; charset=utf-8", ""));
    assertServed(Playgrounds.posted("[::1]:7600", "http://[::1]:7600", JSON, ""));
    for (String origin : new String[] {"http://other.example", "http://127.0.0.1:80", "null"}) {
      assertRefused(
          playground,
          Playgrounds.posted(own, origin, JSON, ""),
          403,
          "cross-origin requests from " + origin + " are not allowed");
    }
    assertRefused(
        playground,
        Playgrounds.posted("other.example:7600", "http://other.example:7600", JSON, ""),
        403,
        "this node is not known as \"other.example\"");
    assertRefused(
        playground, Playgrounds.posted(own, "", "text/plain", ""), 400, "only application/json");
  }

  @Test
  void theAdvertisedHostNameIsAccepted() {
    Playground named =
        new Playgrounds().with("--playground=true", "--advertise=DB1.example").open();
    PostRequest put = Playgrounds.posted("db1.example:7600", "http://db1.example:7600", JSON, "");
    assertEquals(200, Playgrounds.send(named, put).status());
  }

  @Test
  void withAuthenticationATokenIsLimitedToItsRole() {
    KnownUser reader = KnownUser.of("ann", Role.ROLE_READ, "eventual");
    KnownUser writer = KnownUser.of("bob", Role.ROLE_WRITE, "eventual");
    Playground secured =
        new Playgrounds().with("--playground=true").withUsers(reader, writer).open();
    assertTrue(
        Await.result(secured.get(Playground.ROWS).orElseThrow())
            .json()
            .contains("\"needs_token\":true"));
    assertRefused(secured, put(""), 401, "send a certificate or a token");
    assertRefused(secured, put("Bearer capstan.ann.x"), 401, "unknown token");
    assertRefused(secured, put("Bearer " + reader.token()), 403, "user 'ann' needs role 'write'");
    assertEquals(200, Playgrounds.send(secured, put("Bearer " + writer.token())).status());
  }

  private static PostRequest put(String authorization) {
    return Playgrounds.posted(Playgrounds.HOST, "", JSON, authorization);
  }

  private String rows(String fields) {
    Reply reply = Playgrounds.send(playground, row(fields));
    assertEquals(200, reply.status(), reply.json());
    return reply.json();
  }

  /** Builds a request in which ' stands for ", except within double-quoted strings. */
  private static PostRequest row(String fields) {
    StringBuilder json = new StringBuilder();
    String[] parts = fields.split("\"", -1);
    for (int i = 0; i < parts.length; i++) {
      json.append(i == 0 ? "" : "\"").append(i % 2 == 0 ? parts[i].replace('\'', '"') : parts[i]);
    }
    return Playgrounds.posted(Playground.ROWS, "{" + json + "}");
  }

  private void assertServed(PostRequest posted) {
    Reply reply = Playgrounds.send(playground, posted);
    assertEquals(200, reply.status(), reply.json());
    assertFalse(reply.json().contains("\"error\""), reply.json());
  }

  private void assertRefused(int status, String because, String fields) {
    assertRefused(playground, row(fields), status, because);
  }

  private static void assertRefused(
      Playground asked, PostRequest posted, int status, String because) {
    Reply reply = Playgrounds.send(asked, posted);
    assertEquals(status, reply.status(), reply.json());
    assertTrue(reply.json().replace("\\\"", "\"").contains(because), reply.json());
  }

  private static void assertHas(String json, String part) {
    String plain = json.replace('"', '\'');
    assertTrue(plain.contains(part.replace('"', '\'')), json);
  }
}
