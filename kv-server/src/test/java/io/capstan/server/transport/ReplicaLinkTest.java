package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.Mutation;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.HostPort;
import io.capstan.server.testing.Await;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.Node;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The stream of requests to another node's replicas, over loopback. */
@Timeout(60)
class ReplicaLinkTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final ReplicaFrame INTRODUCTION =
      ReplicaFrame.newBuilder().setFormat(ReplicaStream.FORMAT).setClusterId("demo").build();

  private final PlaintextChannels channels = new PlaintextChannels(1);
  private final AtomicLong nanos = new AtomicLong();
  private final FakePeer peer = new FakePeer(greeting("n2"));
  private RunningServer server;
  private PeerConnection connection;
  private ReplicaLink link;

  @BeforeEach
  void start() {
    server = server(0);
    connection =
        new PeerConnection(
            "127.0.0.1:" + server.port(),
            channels.open("127.0.0.1:" + server.port()),
            greeting("n1"),
            Ticker.system(),
            false,
            () -> {});
    link = new ReplicaLink(connection, INTRODUCTION, () -> 1, LONG, TIMEOUT, LONG, nanos::get);
  }

  @AfterEach
  void close() {
    link.close();
    connection.close();
    channels.close();
    server.close();
  }

  private static Greeting greeting(String nodeId) {
    Node node = Node.newBuilder().setId(nodeId).setAddress("127.0.0.1:7400").build();
    return new Greeting("demo", node, FormatRanges.OURS);
  }

  private RunningServer server(int port) {
    return NettyServers.plaintext(1, List.of())
        .start(new HostPort("127.0.0.1", port), List.of(peer));
  }

  private static ReplicaRequest.Builder read(String key) {
    return ReplicaRequest.newBuilder().setRead(ByteString.copyFromUtf8(key));
  }

  private static String answer(CompletionStage<ReplicaAnswer> stage) {
    return Await.result(stage).getRow().getPayload().toStringUtf8();
  }

  /** Runs link maintenance until the link is up, and checks that a request succeeds. */
  private void awaitUp() {
    Await.until(
        "the replica answers",
        () -> {
          link.maintain();
          return link.isUp();
        });
    assertEquals("up", answer(link.send(read("up"))));
  }

  private void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
    link.maintain();
  }

  @Test
  void withoutAStreamARequestFailsAtOnceAndDefinitely() {
    assertFalse(link.isUp());
    assertEquals(Failure.UNAVAILABLE, Await.code(link.send(read("k"))));
  }

  @Test
  void everyRequestGetsItsOwnAnswer() {
    awaitUp();
    List<CompletionStage<ReplicaAnswer>> all = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      all.add(link.send(read("k" + i)));
    }
    for (int i = 0; i < 1000; i++) {
      assertEquals("k" + i, answer(all.get(i)));
    }
  }

  @Test
  void anUnresponsivePeerIsMarkedDown() {
    awaitUp();
    peer.silent(true);
    advance(Duration.ZERO);
    CompletionStage<ReplicaAnswer> asked = link.send(read("k"));
    advance(TIMEOUT.dividedBy(10));
    advance(TIMEOUT.dividedBy(2).minusNanos(1));
    assertTrue(link.isUp());
    advance(Duration.ofNanos(1));
    assertFalse(link.isUp());
    assertEquals(Failure.UNAVAILABLE, Await.code(asked));
  }

  @Test
  void anIdleLinkStaysUp() {
    awaitUp();
    peer.silent(true);
    advance(TIMEOUT);
    advance(TIMEOUT);
    assertTrue(link.isUp());
  }

  @Test
  void aLinkWithOccasionalResponsesStaysUp() {
    awaitUp();
    for (int i = 0; i < 3; i++) {
      peer.silent(true);
      var unused = link.send(read("never answered"));
      advance(TIMEOUT.dividedBy(2));
      peer.silent(false);
      assertEquals("k", answer(link.send(read("k"))));
      advance(TIMEOUT.dividedBy(2));
      assertTrue(link.isUp());
    }
  }

  @Test
  void aTimedOutLinkIsReopened() {
    awaitUp();
    peer.silent(true);
    advance(Duration.ZERO);
    var unused = link.send(read("k"));
    advance(TIMEOUT.dividedBy(10));
    advance(TIMEOUT.dividedBy(2));
    assertFalse(link.isUp());
    peer.silent(false);
    awaitUp();
  }

  @Test
  void aLinkIsReopenedAfterThePeerRestarts() {
    awaitUp();
    int port = server.port();
    server.close();
    Await.until("the link is down", () -> !link.isUp());
    server = server(port);
    awaitUp();
  }

  @Test
  void inFlightRequestsAreLimitedInBytes() {
    awaitUp();
    ReplicaStream stream = new ReplicaStream(INTRODUCTION, 5000);
    connection.stream(PeerGrpc.getReplicateMethod(), stream);
    stream.afterStart();
    peer.silent(true);
    String large = "k".repeat(400);
    List<CompletionStage<ReplicaAnswer>> held = new ArrayList<>();
    held.add(stream.send(read(large)));
    held.add(stream.send(read(large)));
    assertEquals(Failure.OVERLOADED, Await.code(stream.send(read(large))));
    assertFalse(stream.isBroken());
    stream.abort(CapstanException.of(Failure.UNAVAILABLE, "the test breaks it off"));
    held.forEach(each -> assertEquals(Failure.UNAVAILABLE, Await.code(each)));
  }

  @Test
  void responsesReleaseTheInFlightBudget() {
    awaitUp();
    ReplicaStream stream = new ReplicaStream(INTRODUCTION, 5000);
    connection.stream(PeerGrpc.getReplicateMethod(), stream);
    stream.afterStart();
    String large = "k".repeat(400);
    for (int i = 0; i < 10; i++) {
      assertEquals(large, answer(stream.send(read(large))));
    }
    assertFalse(stream.isWaiting());
  }

  @Test
  void aSlowSyncIsAwaitedWhileThePeerAnswersProbes() {
    awaitUp();
    CompletionStage<ReplicaAnswer> write = link.send(write());
    for (int second = 0; second < LONG.toSeconds(); second++) {
      advance(Duration.ofSeconds(1));
      Await.until("the probe is answered", () -> !link.awaitsProbe());
    }

    assertTrue(link.isUp());
    Await.until("the write has arrived", () -> !peer.syncs.isEmpty());
    peer.syncs.remove().run();
    assertFalse(Await.result(write).hasError());
  }

  @Test
  void anOverdueWriteFailsEvenIfReadsSucceed() {
    awaitUp();
    CompletionStage<ReplicaAnswer> write = link.send(write());
    for (int second = 0; second <= LONG.toSeconds(); second++) {
      assertEquals("k", answer(link.send(read("k"))));
      advance(Duration.ofSeconds(1));
    }

    assertFalse(link.isUp());
    assertEquals(Failure.UNAVAILABLE, Await.code(write));
  }

  private static ReplicaRequest.Builder write() {
    return ReplicaRequest.newBuilder().setMutation(Mutation.getDefaultInstance());
  }

  @Test
  void anIdleDistantLinkIsProbedAndGetsTwoMoreRoundTrips() {
    Duration roundTrip = Duration.ofMillis(300);
    link.setRoundTrip(roundTrip.toNanos());
    awaitUp();
    peer.silent(true);
    advance(Duration.ZERO);

    advance(TIMEOUT);
    advance(TIMEOUT.dividedBy(2).plus(roundTrip));
    assertTrue(link.isUp());
    advance(roundTrip);

    assertFalse(link.isUp());
  }

  @Test
  void aHandshakeThatCannotStartIsRetried() {
    AtomicBoolean failed = new AtomicBoolean();
    ClientInterceptor failingOnce =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            if (failed.compareAndSet(false, true)) {
              throw new IllegalStateException("Resolution is pending");
            }
            return next.newCall(method, options);
          }
        };
    var channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.port())
            .usePlaintext()
            .intercept(failingOnce)
            .build();

    try (var racing =
        new PeerConnection("peer", channel, greeting("n1"), Ticker.system(), false, () -> {})) {
      assertEquals(Failure.UNAVAILABLE, Await.code(racing.greet(LONG)));
      assertEquals("n2", Await.result(racing.greet(LONG)).getNode().getId());
    }
  }
}
