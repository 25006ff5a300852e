package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.capstan.etcd.JsonClient.assertContains;
import static io.capstan.etcd.JsonClient.await;
import static io.capstan.etcd.JsonClient.error;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.Certificates;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.ClusterGrpc;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MemberListRequest;
import io.etcd.jetcd.api.PutRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** TLS, certificates and tokens on the etcd port, through gRPC and JSON. */
@Timeout(120)
class SecuredPortTest {
  private static final Path CA_FUNCTIONS =
      Path.of("../../kv-server/src/test/resources/company-ca.sh").toAbsolutePath();
  private static final String KEY = "{'key':'AAAA'}";
  private static final String DENIED = error(403, 7, "etcdserver: permission denied");
  private static final String NO_USER = error(400, 3, "etcdserver: user name is empty");
  private static final List<ChannelFactory> factories = new ArrayList<>();
  @TempDir private static Path directory;
  private static TestNode node;
  private static String etcdAddress;
  private static AdminGrpc.AdminBlockingStub admin;
  private static JsonClient anonymous;

  @BeforeAll
  static void start() throws Exception {
    Assumptions.assumeTrue(
        shell("openssl version | grep '^OpenSSL [3-9]'") == 0, "needs OpenSSL 3");
    assertEquals(
        0,
        shell(
            """
            create_ca Example; issue_node node; revoke issuing
            for name in admin shop stolen stranger; do issue $name /CN=$name DNS:$name clientAuth; done
            mkdir other; cd other; create_ca Example; issue admin /CN=admin DNS:admin clientAuth
            """));
    node = new TestNode(directory.resolve("data"));
    int etcdPort = UnusedPorts.one();
    etcdAddress = "127.0.0.1:" + etcdPort;
    node.launch(
        Seams.system(),
        "--etcd-port=" + etcdPort,
        "--tls-ca=" + directory.resolve("root.crt"),
        "--tls-cert=" + directory.resolve("node.pem"),
        "--tls-key=" + directory.resolve("node.pem"),
        "--tls-crl=" + directory.resolve("crl.pem"));
    anonymous = json("");
    await(() -> anonymous.get("/readyz").startsWith("200"));
    admin = AdminGrpc.newBlockingStub(channel("admin", node.address));
    assertEquals("OK", put("", user("first", Role.ROLE_WRITE, "etcd")));
  }

  @AfterAll
  static void stop() {
    factories.forEach(ChannelFactory::close);
    if (node != null) {
      node.close();
    }
  }

  @Test
  void aCertificateHasTheRolesOfItsUser() throws Exception {
    user("shop", Role.ROLE_WRITE, "etcd");
    assertEquals("OK", put("shop", ""));
    assertEquals("200 {}", json("shop").post("/v3/kv/put", KEY));
    user("shop", Role.ROLE_READ, "etcd");
    assertEquals("PERMISSION_DENIED: etcdserver: permission denied", put("shop", ""));
    assertEquals(DENIED, json("shop").post("/v3/kv/put", KEY));
    assertContains("'count':'1'", json("shop").post("/v3/kv/range", KEY));
    assertEquals(DENIED, json("stranger").post("/v3/maintenance/status", ""));
    assertContains("UNAVAILABLE", put("other/admin", ""));
  }

  @Test
  void withoutCredentialsOnlyTheMembersAreVisible() {
    assertEquals("INVALID_ARGUMENT: etcdserver: user name is empty", put("", ""));
    for (String path :
        List.of("kv/range", "watch", "lease/leases", "maintenance/snapshot", "auth/user/list")) {
      assertEquals(NO_USER, anonymous.post("/v3/" + path, KEY));
    }
    assertContains(
        "'clientURLs':['https://" + etcdAddress, anonymous.post("/v3/cluster/member/list", ""));
  }

  @Test
  void aUserOfAnotherKeyspaceIsDeniedByEveryService() {
    String token = user("tenant", Role.ROLE_ADMIN, "orders");
    for (String path :
        List.of(
            "kv/range",
            "kv/put",
            "kv/deleterange",
            "kv/txn",
            "kv/compaction",
            "lease/grant",
            "lease/revoke",
            "lease/keepalive",
            "lease/timetolive",
            "lease/leases",
            "lock/lock",
            "lock/unlock",
            "election/campaign",
            "election/leader",
            "election/observe",
            "maintenance/snapshot",
            "maintenance/hashkv",
            "auth/user/list",
            "auth/user/get")) {
      String response =
          anonymous.post(
              "/v3/" + path,
              "{'key':'AAAA','name':'AAAA','ID':1,'TTL':9,'lease':1,'revision':1}",
              "Authorization",
              token);
      assertContains(path + " 403 ", path + " " + response);
    }
  }

  @Test
  void aLoginLastsAsLongAsTheUsersToken() {
    String token = user("ann", Role.ROLE_WRITE, "etcd");
    String failed = error(400, 3, "etcdserver: authentication failed, invalid user ID or password");
    assertEquals("200 {'token':'" + token + "'}", logIn("ann", token));
    assertEquals(failed, logIn("first", token));
    assertEquals(failed, logIn("ann", ""));
    assertEquals("OK", put("", token));

    user("ann", Role.ROLE_WRITE, "etcd");

    assertEquals("UNAUTHENTICATED: etcdserver: invalid auth token", put("admin", token));
    assertEquals(
        error(401, 16, "etcdserver: invalid auth token"),
        anonymous.post("/v3/kv/put", KEY, "Authorization", token));
    assertEquals(failed, logIn("ann", token));
  }

  @Test
  void usersAndRolesAreReadOnly() throws Exception {
    String token = user("bob", Role.ROLE_READ, "");
    JsonClient root = json("admin");
    assertEquals(
        "200 {'roles':['read']}",
        anonymous.post("/v3/auth/user/get", "{'name':'bob'}", "Authorization", token));
    assertEquals("200 {'enabled':true}", root.post("/v3/auth/status", ""));
    assertContains("'bob'", root.post("/v3/auth/user/list", ""));
    assertContains("'permType':'READWRITE'", root.post("/v3/auth/role/get", "{'role':'write'}"));
    assertEquals(
        error(400, 9, "etcdserver: user name not found"),
        root.post("/v3/auth/user/get", "{'name':'x'}"));
    assertContains("kv user set", root.post("/v3/auth/user/add", "{'name':'x'}"));
  }

  @Test
  void losingTheRoleEndsAnIdleWatchButNotThoseThatShareItsPoll() throws Exception {
    user("shop", Role.ROLE_READ, "etcd");
    String create = "{'create_request':{'key':'CCCC'}}";
    try (Stream<String> first = json("shop").lines("/v3/watch", create);
        Stream<String> second = json("admin").lines("/v3/watch", create)) {
      user("shop", Role.ROLE_READ, "orders");
      assertContains("permission denied", first.toList().toString());

      assertEquals("200 {}", json("admin").post("/v3/kv/put", "{'key':'CCCC'}"));
      assertTrue(second.anyMatch(line -> line.contains("events")));
    }
  }

  @Test
  void aRevocationEndsOpenConnectionsAndResumedSessions() throws Exception {
    user("stolen", Role.ROLE_WRITE, "etcd");
    JsonClient thief = json("stolen");
    var grpc =
        HealthGrpc.newBlockingStub(channel("stolen", etcdAddress))
            .watch(HealthCheckRequest.getDefaultInstance());
    grpc.next();
    try (Stream<String> watch = thief.lines("/v3/watch", "{'create_request':" + KEY + "}")) {
      assertEquals(0, shell("revoke issuing stolen"));
      assertThrows(UncheckedIOException.class, watch::toList);
    }
    assertThrows(StatusRuntimeException.class, () -> grpc.forEachRemaining(update -> {}));
    assertThrows(CompletionException.class, () -> thief.post("/v3/kv/put", "{'key':'BBBB'}"));
    assertEquals("200 {}", json("admin").post("/v3/kv/range", "{'key':'BBBB'}"));
  }

  @Test
  void aRenewedCertificateIsServedWithoutARestart() throws Exception {
    String byName = anonymous.url().replace("127.0.0.1", "localhost");
    assertThrows(
        CompletionException.class, () -> new JsonClient(anonymous.http(), byName).get("/livez"));
    assertEquals(
        0,
        shell(
            "issue new /CN=node IP:127.0.0.1,DNS:localhost serverAuth,clientAuth; mv new.pem node.pem"));
    await(() -> {
      try {
        return new JsonClient(anonymous.http(), byName).get("/livez").startsWith("200");
      } catch (CompletionException oldCertificate) {
        return false;
      }
    });
  }

  @Test
  void callsWithoutCredentialsAreLimitedInSizeNumberAndTime() throws Exception {
    ManagedChannel channel = channel("", etcdAddress);
    var health = HealthGrpc.newBlockingStub(channel);
    var large = HealthCheckRequest.newBuilder().setService("x".repeat(100_000)).build();
    for (var stub : List.of(health, health.withCompression("gzip"))) {
      assertReset(() -> stub.watch(large).forEachRemaining(update -> {}));
    }
    var oldest = health.watch(HealthCheckRequest.getDefaultInstance());
    oldest.next();
    var login =
        AuthGrpc.getAuthenticateMethod().toBuilder()
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .build();
    var unfinished = ClientCalls.blockingBidiStreamingCall(channel, login, CallOptions.DEFAULT);
    assertReset(unfinished::read);
    for (int i = 0; i < 1024; i++) {
      var unused = health.watch(HealthCheckRequest.getDefaultInstance());
    }
    assertReset(() -> oldest.forEachRemaining(update -> {}));
    assertEquals(
        1,
        ClusterGrpc.newBlockingStub(channel)
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembersCount());
    channel.shutdownNow();
  }

  private static void assertReset(Executable call) {
    assertEquals(
        Status.Code.CANCELLED, Status.fromThrowable(assertThrows(Exception.class, call)).getCode());
  }

  private static String logIn(String name, String password) {
    return anonymous.post(
        "/v3/auth/authenticate",
        "{'name':'%s','password':'%s'}".formatted(name, password),
        "Authorization",
        "expired");
  }

  /** Sets a user's only grant, and returns the user's new token. */
  private static String user(String name, Role role, String keyspace) {
    var request = SetUserRequest.newBuilder().setName(name).setNewToken(true);
    request.getGrantsBuilder().addGrantsBuilder().setRole(role).setKeyspace(keyspace);
    return admin.setUser(request.build()).getToken();
  }

  private static String put(String certificate, String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    try {
      KVGrpc.newBlockingStub(channel(certificate, etcdAddress))
          .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
          .put(PutRequest.newBuilder().setKey(copyFromUtf8("key")).build());
      return "OK";
    } catch (StatusRuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static ManagedChannel channel(String certificate, String address) {
    var factory = new TlsChannels(1, files(certificate), Optional.empty());
    factories.add(factory);
    return factory.open(address);
  }

  /** Returns a client that offers both HTTP/2 and HTTP/1.1, as curl does. */
  private static JsonClient json(String certificate) throws GeneralSecurityException {
    Certificates loaded = Certificates.load(files(certificate));
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        loaded.identity().stream().toArray(KeyManager[]::new),
        new TrustManager[] {loaded.hosts()},
        null);
    return new JsonClient(
        HttpClient.newBuilder().sslContext(tls).build(), "https://" + etcdAddress);
  }

  private static TlsFiles files(String certificate) {
    Path pem = directory.resolve(certificate + ".pem");
    return new TlsFiles(
        directory.resolve("root.crt"),
        certificate.isEmpty() ? Optional.empty() : Optional.of(new TlsFiles.Identity(pem, pem)));
  }

  private static int shell(String commands) throws IOException, InterruptedException {
    return new ProcessBuilder("bash", "-ec", ". \"$0\"; " + commands, CA_FUNCTIONS.toString())
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }
}
