package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.gson.JsonParser;
import io.capstan.server.frontend.rest.ApiClient;
import io.capstan.server.frontend.rest.PollingInstance;
import io.capstan.server.security.CapturedLog;
import io.capstan.server.security.CompanyCa;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.CertificateStore;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.Grant;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The HTTP API of a node with TLS and users, whose own certificate is also an administrator's. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpSecurityTest {
  private static final String AUTHORIZATION = "Authorization";

  private static CompanyCa ca;
  private static TestNode ports;
  private static Node node;
  private static TlsChannels channels;
  private static AdminGrpc.AdminBlockingStub admin;
  private static ApiClient anonymous;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    ca = CompanyCa.create(directory);
    ca.run(
        """
        issue live /CN=node DNS:db.example,IP:127.0.0.1 serverAuth,clientAuth
        for name in ann stolen node; do issue $name /CN=$name DNS:$name.example clientAuth; done
        revoke issuing
        """);
    ports = new TestNode(directory.resolve("data"));
    List<String> flags =
        ca.flags(
            "--http-api=true",
            "--tls-admin-identity=DNS=db.example",
            "--playground=true",
            "--playground-nodes=n1=127.0.0.1:" + ports.adminPort);
    node = new Node(ports.config(flags.toArray(String[]::new)), Seams.system());
    node.start();
    channels = new TlsChannels(1, files("live"), Optional.empty());
    admin = AdminGrpc.newBlockingStub(channels.open("127.0.0.1:" + ports.port));
    anonymous = client(new TlsFiles(ca.file("root.crt"), Optional.empty()));
    Await.until(
        "the node is ready",
        () -> admin.getNodeStatus(GetNodeStatusRequest.getDefaultInstance()).getReady());
  }

  @AfterAll
  static void stop() {
    if (node != null) {
      node.close();
      channels.close();
    }
  }

  @Test
  void onlyAdministratorsChangeKeyspacesAndEachChangeIsAudited() throws Exception {
    String[] writer = {AUTHORIZATION, grant("wes", Role.ROLE_WRITE)};
    String specification = "{'mode':'eventual','siblings':true}";
    ApiClient root = client(files("live"));
    Logger audit = (Logger) LoggerFactory.getLogger("io.capstan.audit");
    Level level = audit.getLevel();
    audit.setLevel(Level.INFO);
    try (CapturedLog log = new CapturedLog()) {
      anonymous.ensure("carts", specification).expect(401);
      anonymous.ensure("carts", specification, writer).expect(403, "role 'admin' in all");
      long refusals = log.count("create keyspace carts");
      root.ensure("carts", specification).expect(201);
      assertTrue(refusals > 0 && log.count("create keyspace carts") > refusals);
      anonymous.ensure("carts", specification, writer).expect(200);
      anonymous.get("carts/maps/k", writer).expect(403, "role 'read'");
      anonymous.delete("eventual?confirm=eventual", writer).expect(403, "role 'admin'");
      root.delete("carts?confirm=carts").expect(200);
      assertTrue(log.count("drop keyspace carts") > 0);
    } finally {
      audit.setLevel(level);
    }
  }

  @Test
  void readersQueryIndexesAndOnlyAdministratorsChangeThem() throws Exception {
    String index = "strong/indexes/by-a";
    String fields = "{\"fields\":[\"/a\"]}";
    String[] reader = consumerUser("ida", "strong", Role.ROLE_READ);
    String[] stranger = {AUTHORIZATION, grant("ivo", Role.ROLE_ADMIN)};
    anonymous.put(index, fields, reader).expect(403, "role 'admin'");
    anonymous
        .ensure("strong", "{'mode':'strong','indexes':[{'name':'a','fields':['']}]}", reader)
        .expect(403, "role 'admin'");
    client(files("live")).put(index, fields).expect(200);
    anonymous.delete(index, reader).expect(403, "role 'admin'");
    anonymous.delete(index, stranger).expect(403, "role 'admin'");
    for (String path : List.of("strong/indexes", index, index + "/rows")) {
      Await.until(path + " is served", () -> anonymous.get(path, reader).status() == 200);
      anonymous.get(path, stranger).expect(403, "role 'read'");
    }
  }

  @Test
  void aReaderCannotUseTheRoutesThatReadBeforeTheyWrite() {
    String token = grant("rae", Role.ROLE_READ);
    for (String path :
        List.of("keys?prefix=z", "counters/k", "sets/k?element=e", "maps/k?field=f")) {
      anonymous.delete("eventual/" + path, AUTHORIZATION, token).expect(403, "role 'write'");
    }
  }

  @Test
  void aRequestWithoutCredentialsIsChallengedAndAudited() {
    try (CapturedLog log = new CapturedLog()) {
      for (String path : List.of("/v1/keyspaces", "none/keys", "strong/keys/k", "eventual/watch")) {
        assertTrue(anonymous.get(path).expect(401).header("WWW-Authenticate").startsWith("Bearer"));
      }
      assertTrue(log.count("refused: an unauthenticated caller from 127.0.0.1") > 0);
    }
    anonymous.get("strong/keys/k", AUTHORIZATION, "Bearer capstan.ann.x").expect(401);
    anonymous.get("/v1/openapi.json").expect(200);
  }

  @Test
  void rolesApplyToTokensAndCertificates() throws Exception {
    String token = grant("ann", Role.ROLE_READ);
    anonymous.get("eventual/keys", AUTHORIZATION, token).expect(200);
    anonymous.put("eventual/keys/k", "", AUTHORIZATION, token).expect(403, "role 'write'");
    ApiClient ann = client(files("ann"));
    ann.batch("eventual", "{'gets':[{'key':'k'}]}").expect(200);
    ann.batch("eventual", "{'writes':[{'op':'delete','key':'k'}]}").expect(403);
    ann.get("strong/keys").expect(403, "user 'ann'");
  }

  @Test
  void aConsumerAndItsPositionsHaveOnlyTheCallersRoles() throws Exception {
    ApiClient root = client(files("live"));
    root.ensure("orders", "{'mode':'strong','feed_millis':3600000}").expect(201);
    root.put("orders/keys/o1", "").expect(200);
    String[] owner = consumerUser("owen", "orders", Role.ROLE_WRITE);
    String[] reader = consumerUser("rita", "orders", Role.ROLE_READ);
    String[] stranger = consumerUser("stan", "strong", Role.ROLE_WRITE);
    var instance =
        new PollingInstance(anonymous, "orders", 1, ",'from':'oldest','stored_in':'marks'");
    instance.send("", owner).expect(403, "kv keyspace create marks --hash-tags");
    root.ensure("marks", "{'mode':'strong','hash_tags':true}").expect(201);
    instance.send("", stranger).expect(403, "role 'read'", "orders");
    instance.send("", reader).expect(403, "role 'write'", "marks");

    String advance =
        new PollingInstance.Polled(
                JsonParser.parseString(instance.send("", owner).expect(200, "o1").text())
                    .getAsJsonObject())
            .advance();
    anonymous.transact("orders", advance, reader).expect(403, "role 'write'", "marks");
    anonymous.transact("orders", advance, owner).expect(200);
  }

  /** Returns the header of a user who may read a source, and has a role on the bookmarks. */
  private static String[] consumerUser(String name, String source, Role onBookmarks) {
    SetUserRequest.Builder user = SetUserRequest.newBuilder().setName(name).setNewToken(true);
    user.getGrantsBuilder()
        .addGrants(Grant.newBuilder().setRole(Role.ROLE_READ).setKeyspace(source))
        .addGrants(Grant.newBuilder().setRole(onBookmarks).setKeyspace("marks"));
    return new String[] {AUTHORIZATION, "Bearer " + admin.setUser(user.build()).getToken()};
  }

  @Test
  void eachStepOfATransactionNeedsARoleInItsKeyspace() {
    for (String name : List.of("prices", "secrets")) {
      var unused =
          admin.createKeyspace(
              CreateKeyspaceRequest.newBuilder().setName(name).setMode(Mode.MODE_STRONG).build());
    }
    SetUserRequest.Builder user = SetUserRequest.newBuilder().setName("shop").setNewToken(true);
    user.getGrantsBuilder()
        .addGrants(Grant.newBuilder().setRole(Role.ROLE_WRITE).setKeyspace("strong"))
        .addGrants(Grant.newBuilder().setRole(Role.ROLE_READ).setKeyspace("prices"));
    String[] token = {AUTHORIZATION, "Bearer " + admin.setUser(user.build()).getToken()};
    BiFunction<String, String, ApiClient.Reply> order =
        (op, keyspace) ->
            anonymous.transact(
                "strong",
                "{'op':'increment','key':'orders'},{'op':'%s','keyspace':'%s','key':'k','if_exists':false}"
                    .formatted(op, keyspace),
                token);

    order.apply("delete", "prices").expect(403, "role 'write'", "prices");
    order.apply("check", "secrets").expect(403, "role 'read'", "secrets");
    order.apply("check", "prices").expect(200, "'value':1,");
    anonymous.transact("strong", "{'op':'scan','keyspace':'prices'}", token).expect(200);
    anonymous.transact("strong", "{'op':'scan','keyspace':'secrets'}", token).expect(403);
    anonymous
        .transact("strong", "{'op':'check_range','keyspace':'secrets','rows':[]}", token)
        .expect(403);
    anonymous.transact("prices", "{'op':'increment','key':'k','min':0}", token).expect(403);
    anonymous.get("prices/keys?snapshot=1m", token).expect(200);
    anonymous.get("secrets/keys?snapshot=1m", token).expect(403);
  }

  @Test
  void aNodeMayReadMergeFeedsButNotUseTheApi() throws Exception {
    client(files("node")).get("eventual/watch").expect(403);
    try (TlsChannels peer = new TlsChannels(1, files("node"), Optional.empty())) {
      assertTrue(
          AdminGrpc.newBlockingStub(peer.open("127.0.0.1:" + ports.port))
              .readMerges(ReadMergesRequest.newBuilder().setKeyspace("eventual").build())
              .hasNext());
    }
  }

  @Test
  void thePlaygroundRelaysTheTokenAndNeverLendsTheNodesCertificate() throws Exception {
    String relayed = "/api/playground/nodes/n1/v1/keyspaces/";
    String token = grant("bob", Role.ROLE_WRITE);
    anonymous.put(relayed + "eventual/keys/a%2F%FF", "relayed", AUTHORIZATION, token).expect(200);
    anonymous.get(relayed + "strong/keys/k", AUTHORIZATION, token).expect(403);
    anonymous.get(relayed + "strong/keys/k").expect(401);
    ApiClient proxy = client(files("live"));
    proxy.get("eventual/keys/a/%FF").expect(200, "relayed");
    proxy.get("/api/playground/v1/keyspaces/strong/keys/k").expect(401);
  }

  @Test
  void replacingATokenEndsItsWatch() throws IOException {
    try (var watch =
        anonymous.watch("eventual/watch", AUTHORIZATION, grant("eve", Role.ROLE_READ))) {
      watch.next("ready");
      anonymous
          .put("eventual/keys/k", "secret", AUTHORIZATION, grant("eve", Role.ROLE_WRITE))
          .expect(200);
      assertTrue(watch.next("failure").data().toString().contains("UNAUTHENTICATED"));
    }
  }

  @Test
  void losingTheRoleEndsAnIdleWatchOfAFeed() throws IOException {
    var unused =
        admin.createKeyspace(
            CreateKeyspaceRequest.newBuilder()
                .setName("fed")
                .setMode(Mode.MODE_STRONG)
                .setFeedRetentionMillis(60_000)
                .build());
    SetUserRequest.Builder user = SetUserRequest.newBuilder().setName("fay").setNewToken(true);
    user.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_READ).setKeyspace("fed");
    String token = "Bearer " + admin.setUser(user.build()).getToken();
    try (var watch = anonymous.watch("fed/watch", AUTHORIZATION, token)) {
      watch.next("ready");
      user.setNewToken(false).getGrantsBuilder().clearGrants();
      var unusedUser = admin.setUser(user.build());
      assertTrue(watch.next("failure").data().toString().contains("PERMISSION_DENIED"));
    }
  }

  @Test
  void revokingACertificateEndsItsWatchAndItsResumedSessions() throws Exception {
    var unused = grant("stolen", Role.ROLE_READ);
    ApiClient stolen = client(files("stolen"));
    try (var watch = stolen.watch("eventual/watch")) {
      watch.next("ready");
      ca.run("revoke issuing stolen");
      assertThrows(IOException.class, () -> watch.next("change"));
    }
    assertThrows(UncheckedIOException.class, () -> stolen.get("eventual/keys"));
  }

  /** Grants a role in the keyspace {@code eventual}, and returns a header with a new token. */
  private static String grant(String user, Role role) {
    SetUserRequest.Builder request = SetUserRequest.newBuilder().setName(user).setNewToken(true);
    request.getGrantsBuilder().addGrants(Grant.newBuilder().setRole(role).setKeyspace("eventual"));
    return "Bearer " + admin.setUser(request.build()).getToken();
  }

  private static TlsFiles files(String user) {
    Path pem = ca.file(user + ".pem");
    return new TlsFiles(ca.file("root.crt"), Optional.of(new TlsFiles.Identity(pem, pem)));
  }

  private static ApiClient client(TlsFiles files) throws GeneralSecurityException {
    CertificateStore store = new CertificateStore(files);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        store.identity().stream().toArray(KeyManager[]::new),
        new TrustManager[] {store.hosts()},
        null);
    return new ApiClient(
        HttpClient.newBuilder().sslContext(tls).build(), "https://127.0.0.1:" + ports.adminPort);
  }
}
