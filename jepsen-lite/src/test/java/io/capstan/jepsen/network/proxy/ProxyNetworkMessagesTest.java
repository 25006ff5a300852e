package io.capstan.jepsen.network.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.FreePorts;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.nemesis.LinkAction;
import io.capstan.jepsen.network.Disturbance.Cut;
import io.capstan.jepsen.network.Disturbance.Duplicate;
import io.capstan.jepsen.network.Disturbance.Loss;
import io.capstan.jepsen.network.Disturbance.Reorder;
import io.capstan.jepsen.network.FaultyNetwork.Canary;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.PutRequest;
import io.capstan.v1.PutResponse;
import io.capstan.v1.RequestFrame;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Uses a gRPC server as node n2, with a client colocated with n1. */
@Timeout(600)
class ProxyNetworkMessagesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int BRIEF_MILLIS = 500;
  private static final Link FORWARD = new Link("n1", "n2");
  private static final Link REVERSE = new Link("n2", "n1");

  @TempDir Path directory;

  /** The messages that the node received, in order. */
  private final List<String> received = new CopyOnWriteArrayList<>();

  private final FreePorts ports = new FreePorts(Randoms.system());
  private final ProxyNetwork network = new ProxyNetwork(Randoms.seeded(1), Ticker.system(), true);
  private Server server;
  private int port;
  private ChannelFactory channels;
  private ManagedChannel client;

  @BeforeEach
  void attachTwoNodes() throws IOException {
    port = ports.three().client();
    startServer(port);
    attach("n1", ports.three().client());
    NodePlan called = attach("n2", port);
    channels = network.channelsBeside("n1");
    client = channels.open(called.address());
  }

  private NodePlan attach(String id, int clientPort) {
    NodePlan.Ports free = ports.three();
    NodePlan.Ports own = new NodePlan.Ports(clientPort, free.raft(), free.admin());
    return network.attach(new NodePlan(id, own, directory.resolve(id), Map.of()));
  }

  private void startServer(int onPort) throws IOException {
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), onPort))
            .addService(new RecordingService(received))
            .build()
            .start();
  }

  @AfterEach
  void close() {
    channels.close();
    network.close();
    server.shutdownNow();
  }

  private void put(int limitMillis) {
    PutResponse unused =
        KeyValueGrpc.newBlockingStub(client)
            .withDeadlineAfter(limitMillis, TimeUnit.MILLISECONDS)
            .put(PutRequest.getDefaultInstance());
  }

  private Status failureOfPut() {
    return assertThrows(StatusRuntimeException.class, () -> put(BRIEF_MILLIS)).getStatus();
  }

  /** Opens a stream to n2 and records its responses. */
  private StreamObserver<RequestFrame> stream(List<String> answers) {
    return KeyValueGrpc.newStub(client)
        .pipeline(
            new RecordingService.Each<>(
                answer -> answers.add("epoch " + answer.getEpoch()), () -> answers.add("end")));
  }

  private static void send(StreamObserver<RequestFrame> stream, int... formats) {
    for (int format : formats) {
      stream.onNext(RequestFrame.newBuilder().setFormat(format).build());
    }
  }

  private static void await(List<String> noted, String... expected) {
    Await.system().until(noted::toString, TIMEOUT, () -> noted.equals(List.of(expected)));
  }

  private long canariesOf(Link link) {
    Canary newest = network.canaries().get(link);
    return newest == null ? 0 : newest.arrived();
  }

  private void awaitCanaries(Link link, long more) {
    long before = canariesOf(link);
    Await.system()
        .until(
            () -> before + " and " + more + " more: " + network.canaries(),
            TIMEOUT,
            () -> canariesOf(link) >= before + more);
  }

  @Test
  void undisturbedMessagesPassOnce() {
    List<String> answers = new CopyOnWriteArrayList<>();
    StreamObserver<RequestFrame> stream = stream(answers);
    send(stream, 1, 2, 3);
    stream.onCompleted();
    await(answers, "epoch 1", "epoch 2", "epoch 3", "end");
    put((int) TIMEOUT.toMillis());
    await(received, "frame 1", "frame 2", "frame 3", "put");
  }

  @Test
  void aStreamContinuesAfterLostMessages() {
    List<String> answers = new CopyOnWriteArrayList<>();
    StreamObserver<RequestFrame> stream = stream(answers);
    send(stream, 1);
    await(answers, "epoch 1");
    network.disturb(Set.of(FORWARD), new Loss(1));
    send(stream, 2, 3);
    awaitCanaries(REVERSE, 5);
    network.heal();
    send(stream, 4);
    stream.onCompleted();
    await(answers, "epoch 1", "epoch 4", "end");
    await(received, "frame 1", "frame 4");
  }

  @Test
  void aCallWhoseRequestOrResponseIsLostTimesOut() {
    network.disturb(Set.of(FORWARD), new Loss(1));
    assertEquals(Status.Code.DEADLINE_EXCEEDED, failureOfPut().getCode());
    assertEquals(List.of(), received);
    network.heal();
    network.disturb(Set.of(REVERSE), new Loss(1));
    assertEquals(Status.Code.DEADLINE_EXCEEDED, failureOfPut().getCode());
    await(received, "put");
  }

  @Test
  void duplicatedFramesAndUnaryCallsArriveTwice() {
    network.disturb(Set.of(FORWARD), new Duplicate(1));
    List<String> answers = new CopyOnWriteArrayList<>();
    StreamObserver<RequestFrame> stream = stream(answers);
    send(stream, 1, 2);
    stream.onCompleted();
    await(answers, "epoch 1", "epoch 1", "epoch 2", "epoch 2", "end");
    put((int) TIMEOUT.toMillis());
    await(received, "frame 1", "frame 1", "frame 2", "frame 2", "put", "put");
  }

  @Test
  void responsesAreDuplicatedOnStreamsButNotOnUnaryCalls() {
    network.disturb(Set.of(REVERSE), new Duplicate(1));
    List<String> answers = new CopyOnWriteArrayList<>();
    StreamObserver<RequestFrame> stream = stream(answers);
    send(stream, 1);
    await(answers, "epoch 1", "epoch 1");
    put((int) TIMEOUT.toMillis());
    await(received, "frame 1", "put");
  }

  @Test
  void reorderedMessagesAllArriveInAnotherOrder() {
    network.disturb(Set.of(FORWARD), new Reorder(0.5));
    int[] formats = IntStream.rangeClosed(1, 100).toArray();
    send(stream(new CopyOnWriteArrayList<>()), formats);
    Await.system().until(received::toString, TIMEOUT, () -> received.size() == formats.length);
    List<String> sent = Arrays.stream(formats).mapToObj(format -> "frame " + format).toList();
    assertEquals(Set.copyOf(sent), Set.copyOf(received));
    assertNotEquals(sent, received);
    put((int) TIMEOUT.toMillis());
  }

  @Test
  void canariesAreLostAndDuplicatedLikeOtherMessages() {
    awaitCanaries(FORWARD, 1);
    awaitCanaries(REVERSE, 1);
    network.disturb(Set.of(FORWARD), new Loss(1));
    awaitCanaries(REVERSE, 2); // drains in-flight canaries
    long before = canariesOf(FORWARD);
    awaitCanaries(REVERSE, 10);
    assertEquals(before, canariesOf(FORWARD));
    network.heal();
    network.disturb(Set.of(FORWARD), new Duplicate(1));
    long back = canariesOf(REVERSE);
    awaitCanaries(FORWARD, 60);
    assertTrue(canariesOf(REVERSE) - back < 50, "canaries were not duplicated");
  }

  @Test
  void lostCanariesAloneDoNotMakeALossFaultActive() {
    awaitCanaries(REVERSE, 1);
    LinkAction loss =
        new LinkAction(network, Ticker.system(), List.of("n1", "n2"), Set.of(FORWARD), new Loss(1));
    loss.inject();
    awaitCanaries(REVERSE, 2); // drains in-flight canaries
    long before = canariesOf(FORWARD);
    awaitCanaries(REVERSE, 10);
    assertEquals(before, canariesOf(FORWARD));
    assertEquals(OptionalLong.empty(), loss.activeSince());
    assertEquals(Status.Code.DEADLINE_EXCEEDED, failureOfPut().getCode());
    assertTrue(loss.activeSince().isPresent());
  }

  @Test
  void aCutBlocksMessagesUntilItHeals() {
    put((int) TIMEOUT.toMillis());
    network.disturb(Set.of(FORWARD), new Cut());
    assertEquals(Status.Code.DEADLINE_EXCEEDED, failureOfPut().getCode());
    await(received, "put");
    network.heal();
    put((int) TIMEOUT.toMillis());
  }

  @Test
  void callsFailWhileTheNodeIsDownAndSucceedAfterItsRestart() throws IOException {
    put((int) TIMEOUT.toMillis());
    server.shutdownNow();
    Await.system().until(() -> "the node is down", TIMEOUT, server::isTerminated);
    for (int call = 1; call <= 10; call++) {
      assertEquals(Status.Code.UNAVAILABLE, failureOfPut().getCode());
    }
    startServer(port);
    Await.system().until(() -> "the node serves", Duration.ofSeconds(2), this::isServed);
  }

  private boolean isServed() {
    try {
      put(BRIEF_MILLIS);
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }
}
