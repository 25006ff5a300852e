package io.capstan.server.node;

import static io.capstan.server.security.CompanyCa.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.runtime.Clocks;
import io.capstan.server.security.CapturedLog;
import io.capstan.server.security.CompanyCa;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ListUsersRequest;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Handshakes, identities and revocation against a running node. */
class TlsNodeTest {
  /** The answer to {@link #callRaft} if the caller is admitted. */
  private static final String RAFT_ANSWER = "the request is for another peer";

  @TempDir private static Path directory;
  private static CompanyCa ca;
  private static TestNode ports;
  private static Node node;
  private final CapturedLog log = new CapturedLog();
  private final List<ChannelFactory> factories = new ArrayList<>();

  @BeforeAll
  static void start() throws IOException {
    ca = CompanyCa.create(directory);
    ca.run(
        """
        issue live '/CN=*.db.example' 'DNS:*.db.example,IP:127.0.0.1' serverAuth,clientAuth
        openssl ecparam -genkey -name secp384r1 >dba.key
        issue dba /O=Example URI:spiffe://example/dba/one clientAuth
        issue admin /CN=admin DNS:admin.example clientAuth
        issue server /CN=server DNS:web.example serverAuth
        issue_node node
        revoke issuing
        mkdir other; cd other; create_ca Other; issue_node node
        """);
    ports = new TestNode(directory.resolve("data"));
    List<String> flags =
        ca.flags(
            "--tls-node-identity=DNS=*.db.example",
            "--tls-admin-identity=URI=spiffe://example/dba/*");
    node = new Node(ports.config(flags.toArray(String[]::new)), Seams.system());
    node.start();
    var identity = new TlsFiles.Identity(ca.file("live.pem"), ca.file("live.pem"));
    try (var probe =
        new TlsChannels(
            1, new TlsFiles(ca.file("root.crt"), Optional.of(identity)), Optional.empty())) {
      ManagedChannel channel = probe.open(ports.address);
      Await.until("the node is ready", () -> status(channel).getReady());
    }
  }

  @AfterEach
  void disconnect() {
    factories.forEach(ChannelFactory::close);
    log.close();
  }

  @AfterAll
  static void stop() {
    if (node != null) {
      node.close();
    }
  }

  @Test
  void aHealthCheckNeedsNoRoleAndIsThereforeLimitedInSize() {
    var health = HealthGrpc.newBlockingStub(as("admin"));
    var large = HealthCheckRequest.newBuilder().setService("x".repeat(1 << 20)).build();
    Await.until(
        "the node serves",
        () ->
            health.check(HealthCheckRequest.getDefaultInstance()).getStatus()
                == HealthCheckResponse.ServingStatus.SERVING);
    assertEquals(
        Status.Code.CANCELLED,
        assertThrows(StatusRuntimeException.class, () -> health.check(large))
            .getStatus()
            .getCode());
  }

  @Test
  void theConfiguredIdentitiesReplaceTheDefaultOnes() {
    Await.until("the node is ready", () -> status(as("live")).getReady());
    assertEquals(0, users(as("dba")));
    assertTrue(callPeerService(as("live")));
    assertEquals(Failure.PERMISSION_DENIED, failure(() -> users(as("live"))).failure());
    assertEquals(Failure.PERMISSION_DENIED, failure(() -> callPeerService(as("dba"))).failure());
    assertSays("tls-admin-identity", failure(() -> users(as("admin"))));
    assertSays("tls-node-identity", failure(() -> callPeerService(as("node"))));

    failure(() -> callRaft(tls("root.crt", "node").open("127.0.0.1:" + ports.raftPort)));
    awaitLog("is not a node's");
  }

  @Test
  void theStatusHasTheExpiry() {
    Instant expiry = Instant.ofEpochMilli(status(as("dba")).getCertificateExpiresMillis());
    assertEquals(89, Duration.between(Clocks.system().instant(), expiry).toDays());
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      value = {
        "other/root.crt => dba => 127.0.0.1 => unknown CA, 'CN=Example root' => certificate: unknown CA",
        "root.crt => other/node => 127.0.0.1 => certificate: unknown CA => unknown CA, 'CN=Other root'",
        "root.crt => dba => localhost => not valid for the host name localhost => for its host name",
        "root.crt => server => 127.0.0.1 => for its key usage => extended key usage clientAuth"
      })
  void bothSidesNameTheCause(
      String trusted, String user, String host, String clientSays, String nodeSays) {
    assertSays(clientSays, failure(() -> status(tls(trusted, user).open(host + ":" + ports.port))));
    awaitLog(nodeSays);
  }

  @Test
  void plaintextAgainstTlsIsNamedInBothDirections(@TempDir Path data) throws IOException {
    try (var plaintext = new PlaintextChannels(1);
        var plainNode = new TestNode(data)) {
      failure(() -> status(plaintext.open("127.0.0.1:" + ports.port)));
      awaitLog("the peer does not use TLS");

      plainNode.start();
      assertSays(
          "does not use TLS",
          failure(() -> status(tls("root.crt", "dba").open("127.0.0.1:" + plainNode.port))));
      awaitLog("this node has no certificates");
      assertTrue(plainNode.page("/metrics").body().contains("remaining_seconds +Inf"));
    }
  }

  @Test
  void aRevocationEndsOpenConnectionsAndResumedSessionsOnBothPorts() {
    ca.run("issue stolen /O=Example DNS:n2.db.example clientAuth");
    ChannelFactory stolen = tls("root.crt", "stolen");
    ManagedChannel data = stolen.open("127.0.0.1:" + ports.port);
    ManagedChannel raft = stolen.open("127.0.0.1:" + ports.raftPort);
    var stream =
        HealthGrpc.newBlockingStub(data)
            .withDeadlineAfter(90, TimeUnit.SECONDS)
            .watch(HealthCheckRequest.getDefaultInstance());
    stream.next();
    assertTrue(callPeerService(data));
    assertSays(RAFT_ANSWER, failure(() -> callRaft(raft)));

    ca.run("revoke issuing stolen");

    assertSays("UNAVAILABLE", failure(() -> stream.forEachRemaining(update -> {})));
    Await.until(
        "the Raft connection is closed", () -> raft.getState(false) != ConnectivityState.READY);
    assertFalse(failure(() -> callRaft(raft)).toString().contains(RAFT_ANSWER));
    failure(() -> callPeerService(stolen.open("127.0.0.1:" + ports.port)));
    assertSays("as revoked", failure(() -> callPeerService(as("stolen"))));
    assertTrue(callPeerService(as("live")));
  }

  private void awaitLog(String text) {
    Await.until("the node logs: " + text, () -> log.count(text) > 0);
  }

  private ManagedChannel as(String user) {
    return tls("root.crt", user).open("127.0.0.1:" + ports.port);
  }

  private ChannelFactory tls(String trusted, String user) {
    var identity = new TlsFiles.Identity(ca.file(user + ".pem"), ca.file(user + ".pem"));
    var factory =
        new TlsChannels(1, new TlsFiles(ca.file(trusted), Optional.of(identity)), Optional.empty());
    factories.add(factory);
    return factory;
  }

  private static GetNodeStatusResponse status(ManagedChannel channel) {
    return AdminGrpc.newBlockingStub(channel)
        .getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
  }

  private static int users(ManagedChannel channel) {
    return AdminGrpc.newBlockingStub(channel)
        .listUsers(ListUsersRequest.getDefaultInstance())
        .getUsersCount();
  }

  private static boolean callPeerService(ManagedChannel channel) {
    return PeerGrpc.newBlockingStub(channel)
            .clock(ClockRequest.newBuilder().setClusterId("demo").build())
            .getSerializedSize()
        > 0;
  }

  /** Sends an empty vote request, which fails in any case. */
  private static void callRaft(ManagedChannel channel) {
    var vote =
        PeerGrpc.getClockMethod().toBuilder()
            .setFullMethodName("ratis.grpc.RaftServerProtocolService/requestVote")
            .build();
    ClientCalls.blockingUnaryCall(
        channel, vote, CallOptions.DEFAULT, ClockRequest.getDefaultInstance());
  }

  private static CapstanException failure(Runnable call) {
    return GrpcErrors.fromStatus(assertThrows(StatusRuntimeException.class, call::run));
  }
}
