package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.security.DevCertificates;
import io.capstan.error.GrpcErrors;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.transport.Tunnels;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.GetTimeRequest;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS and roles on connections through a seed. */
@Tag("slow")
@Timeout(180)
@EnabledOnOs(OS.LINUX)
class SeedSecurityTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String CERTIFIED = "127.0.0.1";
  @TempDir private static Path tls;
  private static TlsFiles admin;

  @BeforeAll
  static void issue() {
    DevCertificates certificates = new DevCertificates(tls);
    assertTrue(certificates.makeAuthority());
    certificates.makeNode(List.of());
    certificates.makeUser(DevCertificates.ADMIN);
    admin = certificates.of(DevCertificates.ADMIN).orElseThrow();
  }

  @Test
  void rolesApplyInsideATunnel(@TempDir Path data) throws IOException {
    try (TestNode node = advertising(CERTIFIED, data);
        CapstanClient operator = operator(node)) {
      operator.connect();
      var reader =
          SetUserRequest.newBuilder()
              .setName("reader")
              .setNewToken(true)
              .setGrants(
                  SetUserRequest.Grants.newBuilder()
                      .addGrants(Grant.newBuilder().setRole(Role.ROLE_READ)));
      String token = Await.result(operator.admin().setUser(reader.build())).getToken();
      try (Proxy seed = new Proxy(node.address);
          Capstan client =
              Capstan.builder()
                  .seeds(seed.address())
                  .seedsOnly()
                  .tls(admin.authorities())
                  .token(token)
                  .deadline(LIMIT)
                  .build()) {
        Keyspace<String, String> rows = client.keyspace("strong");
        assertEquals(Optional.empty(), rows.get("k"));
        assertEquals(
            Failure.PERMISSION_DENIED,
            assertThrows(CapstanException.class, () -> rows.put("k", "v")).failure());
        assertTransactionsOnlyRead(client, operator);
      }
      try (var anonymous =
          new TlsChannels(
              1, new TlsFiles(admin.authorities(), Optional.empty()), Optional.empty())) {
        assertEquals("UNAUTHENTICATED", refusal(anonymous, node, CERTIFIED + ":" + node.port));
      }
      try (var channels = new TlsChannels(1, admin, Optional.empty())) {
        assertEquals("EPOCH_STALE", refusal(channels, node, "127.0.0.1:" + node.adminPort));
      }
    }
  }

  @Test
  void aServiceWithoutTheAdminRoleStartsUnlessItsFeedIsOff(@TempDir Path data) throws IOException {
    try (TestNode node = advertising(CERTIFIED, data);
        CapstanClient operator = operator(node)) {
      var hour = KeyspaceSpec.strong("orders").feed(Duration.ofHours(1));
      Await.result(operator.admin().ensureKeyspaces(List.of(hour.raw()), LIMIT));
      var user = SetUserRequest.newBuilder().setName("service").setNewToken(true);
      user.getGrantsBuilder().addGrants(Grant.newBuilder().setRole(Role.ROLE_WRITE));
      String token = Await.result(operator.admin().setUser(user.build())).getToken();
      var builder = Capstan.builder().seeds(node.address).tls(admin.authorities()).token(token);
      try (Capstan client = builder.deadline(LIMIT).build();
          CapturedLog log = new CapturedLog()) {
        Keyspaces keyspaces = client.keyspaces();
        keyspaces.ensure(hour.feed(Duration.ofHours(2)));
        var unused = log.await("feed is 1h instead of 2h");
        ConsumerFixture.assertContains(
            assertThrows(RefusedException.class, () -> keyspaces.alter(hour)), "role 'admin'");

        Await.result(operator.admin().alterKeyspace(hour.withoutFeed().raw(), LIMIT));
        ConsumerFixture.assertContains(
            assertThrows(RefusedException.class, () -> keyspaces.ensure(hour)),
            "kv keyspace alter orders --feed 1h (this user lacks the admin role");
      }
    }
  }

  @Test
  void aConsumerOnlyReadsItsSourceAndWritesItsStore(@TempDir Path data) throws IOException {
    try (TestNode node = advertising(CERTIFIED, data);
        CapstanClient operator = operator(node)) {
      var source = KeyspaceSpec.strong("orders").feed(Duration.ofHours(1));
      Await.result(operator.admin().ensureKeyspaces(List.of(source.raw()), LIMIT));
      var user = SetUserRequest.newBuilder().setName("mailer").setNewToken(true);
      user.getGrantsBuilder()
          .addGrants(Grant.newBuilder().setRole(Role.ROLE_READ).setKeyspace("orders"))
          .addGrants(Grant.newBuilder().setRole(Role.ROLE_WRITE).setKeyspace("strong"));
      String token = Await.result(operator.admin().setUser(user.build())).getToken();
      try (Capstan client =
          Capstan.builder()
              .seeds(node.address)
              .tls(admin.authorities())
              .token(token)
              .deadline(LIMIT)
              .build()) {
        var consumer = client.consumer("mailer", client.keyspace("orders"));
        ConsumerFixture.assertContains(
            assertThrows(RefusedException.class, consumer::reset),
            "kv keyspace create capstan-consumers");
        AtomicInteger events = new AtomicInteger();
        ConsumerHandle handle =
            consumer.storedIn("strong").listen(event -> events.incrementAndGet());
        operator.keyspace("orders").put(new byte[] {'k'}, new byte[0]);
        Await.until("the change arrives", () -> events.get() > 0);

        user.setNewToken(false).getGrantsBuilder().removeGrants(0);
        Await.result(operator.admin().setUser(user.build()));
        Await.until(
            "the revocation is reported",
            () -> handle.failure().toString().contains("PERMISSION_DENIED"));
      }
    }
  }

  @Test
  void aNearCacheStopsServingWhenItsRoleIsRevoked(@TempDir Path data) throws IOException {
    try (TestNode node = advertising(CERTIFIED, data);
        CapstanClient operator = operator(node)) {
      operator.connect();
      var feed = AlterKeyspaceRequest.newBuilder().setName("strong").setFeedRetentionMillis(60_000);
      Await.result(operator.admin().alterKeyspace(feed.build()));
      var reader = SetUserRequest.newBuilder().setName("reader").setNewToken(true);
      reader.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_READ);
      String token = Await.result(operator.admin().setUser(reader.build())).getToken();
      var builder = Capstan.builder().seeds(node.address).tls(admin.authorities()).token(token);
      try (Capstan client = builder.deadline(LIMIT).nearCache("strong", 1 << 20).build()) {
        var rows = client.keyspace("strong").at(Level.bounded(Duration.ofHours(1)));
        NearCache cache = client.nearCaches().get(0);
        Await.until("a read hits", () -> !rows.exists("k") && cache.hits() > 0);

        reader.setNewToken(false).getGrantsBuilder().clear();
        Await.result(operator.admin().setUser(reader.build()));
        Await.until("the cache is empty", () -> cache.bytes() == 0);
        assertEquals(
            Failure.PERMISSION_DENIED,
            assertThrows(RefusedException.class, () -> rows.get("k")).failure());
      }
    }
  }

  @Test
  void theCertificateMustCoverTheAdvertisedHost(@TempDir Path data) throws IOException {
    try (TestNode node = advertising("127.0.0.3", data);
        CapstanClient operator = operator(node)) {
      String message = Await.failure(operator.admin().nodeStatus("n1")).toString();
      assertTrue(message.contains("not valid for the host name 127.0.0.3"), message);
    }
  }

  private static void assertTransactionsOnlyRead(Capstan reader, CapstanClient writer) {
    Keyspace<String, String> rows = reader.keyspace("strong");
    AtomicInteger runs = new AtomicInteger();
    reader.transact(tx -> {
      tx.scan(rows, "a");
      writer.keyspace("strong").put(new byte[] {'a', (byte) runs.incrementAndGet()}, new byte[0]);
      tx.scan(rows, "b");
    });
    assertEquals(2, runs.get());
    assertEquals(
        Failure.PERMISSION_DENIED,
        assertThrows(
                RefusedException.class, () -> reader.transact(tx -> tx.increment(rows, "k", 1)))
            .failure());
  }

  /** Returns the error with which the node refuses to open a tunnel. */
  private static String refusal(TlsChannels channels, TestNode node, String address) {
    Channel seed = channels.open(node.address);
    var stub =
        AdminGrpc.newBlockingStub(
            Tunnels.of(channels).orElseThrow().open(address, seed, () -> seed));
    var thrown =
        assertThrows(
            StatusRuntimeException.class, () -> stub.getTime(GetTimeRequest.getDefaultInstance()));
    assertInstanceOf(ConnectException.class, thrown.getCause());
    return GrpcErrors.fromStatus(thrown).failure().name();
  }

  private static CapstanClient operator(TestNode node) {
    return CapstanClient.builder().seeds(node.address).tls(admin).deadline(LIMIT).build();
  }

  private static TestNode advertising(String host, Path data) throws IOException {
    TestNode node = new TestNode(data);
    node.launch(
        Seams.system(),
        "--advertise=" + host,
        "--initial-nodes=n1=" + host + ":" + node.port,
        "--tls-ca=" + tls.resolve("ca.crt"),
        "--tls-cert=" + tls.resolve("node.crt"),
        "--tls-key=" + tls.resolve("node.key"));
    return node;
  }
}
