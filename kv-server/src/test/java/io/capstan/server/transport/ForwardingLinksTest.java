package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.server.config.HostPort;
import io.capstan.server.testing.Await;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Node;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Forwarding over loopback to a node that answers only when the test tells it to. */
@Timeout(60)
class ForwardingLinksTest {
  private static final long DEADLINE_NANOS = Duration.ofSeconds(30).toNanos();

  private final PlaintextChannels channels = new PlaintextChannels(1);
  private final ScheduledExecutorService timers = Threads.scheduler("forwarding-test");
  private final AtomicLong nanos = new AtomicLong();
  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private final FakePeer peer = new FakePeer(greeting("n2"));
  private final RunningServer server =
      NettyServers.plaintext(1, List.of())
          .start(new HostPort("127.0.0.1", 0), List.of(peer, new Pipelines()));
  private final Map<String, String> members =
      new ConcurrentHashMap<>(Map.of("n2", "127.0.0.1:" + server.port()));
  private final Forwarder links =
      new ForwardingLinks(
          channels,
          () -> members,
          RequestContext::getDefaultInstance,
          greeting("n1"),
          Duration.ofSeconds(3),
          nanos::get,
          timers);
  private volatile CompletableFuture<Boolean> resumed = CompletableFuture.completedFuture(true);

  private record Received(RequestFrame frame, StreamObserver<ResponseFrame> responses) {
    void answer() {
      ResponseFrame.Builder answer = ResponseFrame.newBuilder();
      frame.getItemsList().forEach(item -> answer.addItemsBuilder().setId(item.getId()));
      responses.onNext(answer.build());
    }
  }

  @AfterEach
  void close() {
    resumed.complete(true);
    channels.close();
    server.close();
    timers.shutdownNow();
  }

  @Test
  void aNodeIsNotSuspectedAtItsNewAddress() throws InterruptedException {
    members.put("n2", "127.0.0.1:" + UnusedPorts.one());
    assertEquals(Failure.UNAVAILABLE, Await.code(forward(1)));
    assertTrue(links.isSuspected("n2"));

    members.put("n2", "127.0.0.1:" + server.port());
    assertFalse(links.isSuspected("n2"));
    var sent = forward(1);
    received.take().answer();
    assertEquals(1, Await.result(sent).getId());
  }

  @Test
  void queuedOperationsShareAFrameAndCarryTheirRemainingTime() throws InterruptedException {
    nanos.set(Duration.ofSeconds(10).toNanos());
    var results =
        Await.result(
            CompletableFuture.supplyAsync(
                () -> List.of(forward(1), forward(1)), channels.writer()));
    Received both = received.take();
    assertEquals(2, both.frame().getItemsCount());
    assertEquals(20_000, both.frame().getItems(1).getHeader().getDeadlineMillis());
    both.answer();
    assertEquals(both.frame().getItems(1).getId(), Await.result(results.get(1)).getId());
  }

  @Test
  void aSentOperationIsUnknownAndAnUnsentOneIsRefused() throws InterruptedException {
    var sent = forward(1);
    received.take();
    server.close();
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(sent));
    Await.until("n2 is suspected", () -> links.isSuspected("n2"));
    assertEquals(Failure.UNAVAILABLE, Await.code(forward(1)));
  }

  @Test
  void anUnansweredOperationEndsAtItsDeadline() throws InterruptedException {
    var sent = forward(1);
    received.take();
    nanos.set(DEADLINE_NANOS);
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(sent));
  }

  @Test
  void aSuspendedNodeIsDetectedBeforeTheDeadlineAndUsedAgainLater() {
    resumed = new CompletableFuture<>();
    assertTrue(Await.failure(forward(1)).error().getMessage().endsWith("stopped responding"));
    resumed.complete(true);
    Await.until("n2 is trusted again", () -> !links.isSuspected("n2"));
  }

  @Test
  @Tag("slow")
  void aNodeThatSendsResponsesKeepsItsStreamAlthoughProbesTimeOut() throws InterruptedException {
    var sent = forward(1);
    Received slow = received.take();
    Semaphore probes = new Semaphore(0);
    peer.onClock =
        () -> {
          slow.responses().onNext(ResponseFrame.getDefaultInstance());
          probes.release();
        };
    Await.until(
        "the first probe has timed out",
        () -> probes.availablePermits() > 8 || sent.toCompletableFuture().isDone());
    peer.onClock = slow::answer;
    assertEquals(1, Await.result(sent).getId());
  }

  @Test
  void neitherACanceledNorAnOversizedCallBreaksTheSharedStream() throws Exception {
    Context.CancellableContext call = Context.ROOT.withCancellation();
    var first = call.call(() -> forward(1));
    Received frame = received.take();
    call.cancel(null);
    assertEquals(Failure.LIMIT_EXCEEDED, Await.code(forward(5 << 20)));
    frame.answer();
    assertEquals(1, Await.result(first).getId());
  }

  private CompletionStage<ResponseFrame.Item> forward(int valueBytes) {
    RequestFrame.Item.Builder item = RequestFrame.Item.newBuilder();
    item.getOperationBuilder().getPutBuilder().setValue(ByteString.copyFrom(new byte[valueBytes]));
    return links.forward("n2", item, DEADLINE_NANOS);
  }

  private static Greeting greeting(String nodeId) {
    return new Greeting("demo", Node.newBuilder().setId(nodeId).build(), FormatRanges.OURS);
  }

  private final class Pipelines extends KeyValueGrpc.KeyValueImplBase {
    @Override
    public StreamObserver<RequestFrame> pipeline(StreamObserver<ResponseFrame> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(RequestFrame frame) {
          resumed.join(); // blocks the node's only event loop
          received.add(new Received(frame, responses));
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
