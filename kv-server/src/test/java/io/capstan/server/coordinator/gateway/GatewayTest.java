package io.capstan.server.coordinator.gateway;

import static io.capstan.error.Failure.NOT_LEADER;
import static io.capstan.error.Failure.OUTCOME_UNKNOWN;
import static io.capstan.error.Failure.OVERLOADED;
import static io.capstan.error.Failure.UNAVAILABLE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.security.Caller;
import io.capstan.server.strong.shard.LeaderCache;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestLoop;
import io.capstan.server.transport.Forwarder;
import io.capstan.v1.Get;
import io.capstan.v1.Increment;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Routing and retries at node n1, with scripted answers from both nodes. n2 is the leader. */
class GatewayTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Operation GET =
      Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)).build();
  private static final Operation INCREMENT =
      Operation.newBuilder().setIncrement(Increment.newBuilder().setKey(KEY)).build();

  private final OperationHeader.Builder header = OperationHeader.newBuilder().setKeyspace("strong");
  private final ScriptedNodes nodes = new ScriptedNodes();
  private final AtomicLong nanos = new AtomicLong();
  private volatile String leader = "n2";
  private volatile ClusterState state = Gateways.cluster(9);

  @Test
  void aWriteWithARequestIdIsRepeated() {
    header.getRequestIdBuilder().setSession(7).setSequence(1);
    assertNull(failureOf(INCREMENT, OUTCOME_UNKNOWN));
    assertEquals(OUTCOME_UNKNOWN, failureOf(INCREMENT, OUTCOME_UNKNOWN, Failure.SESSION_EXPIRED));
  }

  @Test
  void aWriteThatKeepsTheExpiryIsNotForwardedToANodeThatMayIgnoreIt() {
    var put = Operation.newBuilder();
    put.getPutBuilder().setKey(KEY).setKeepExpiry(true);
    assertNull(failureOf(put.build()));
    state = Gateways.cluster(10);
    assertNull(failureOf(put.build()));
    assertEquals(List.of("n1", "n2"), nodes.visited);
  }

  @Test
  void aQueryIsNotForwardedToANodeThatMayNotKnowIt() {
    header.setLevel(Level.LEVEL_STRONG);
    var query = Operation.newBuilder();
    query.getQueryBuilder().setIndex("by-n").setTag(KEY);
    state = Gateways.cluster(10);
    assertNull(failureOf(query.build()));
    state = Gateways.cluster(11);
    assertNull(failureOf(query.build()));
    assertEquals(List.of("n1", "n2"), nodes.visited);
  }

  @Test
  void aWriteGoesStraightToTheLeaderAndASessionReadStaysLocal() {
    assertNull(failureOf(INCREMENT));
    assertNull(failureOf(GET));
    assertEquals(List.of("n2", "n1"), nodes.visited);
  }

  @Test
  void aReadThatAllowsFollowersStaysLocalAfterTheUpgrade() {
    header.setLevel(Level.LEVEL_STRONG).setFollowerRead(true);
    assertNull(failureOf(GET));
    state = Gateways.cluster(10);
    assertNull(failureOf(GET));
    assertNull(failureOf(INCREMENT));
    assertEquals(List.of("n2", "n1", "n2"), nodes.visited);
  }

  @ParameterizedTest
  @EnumSource(names = {"NOT_LEADER", "CORRUPT_ROW"})
  void aFollowerThatFailsAReadIsSkippedForAWhile(Failure failure) {
    state = Gateways.cluster(10);
    header.setLevel(Level.LEVEL_STRONG).setFollowerRead(true);
    Gateway gateway = gateway(Runnable::run);
    nodes.failures.add(failure);
    assertNull(failureIn(execute(gateway, GET)));
    assertNull(failureIn(execute(gateway, GET)));
    nanos.addAndGet(Duration.ofSeconds(5).toNanos());
    assertNull(failureIn(execute(gateway, GET)));
    assertEquals(List.of("n1", "n2", "n2", "n1"), nodes.visited);
  }

  @Test
  void readsGoToTheLeaderWhileTheWorkersOfAFollowerHang() {
    state = Gateways.cluster(10);
    header.setLevel(Level.LEVEL_STRONG).setFollowerRead(true);
    Gateway gateway = gateway(task -> {});
    var first = execute(gateway, GET);
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    assertNull(failureIn(first));
    assertNull(failureIn(execute(gateway, GET)));
    assertEquals(List.of("n2", "n2"), nodes.visited);
  }

  @Test
  void theRequestsOfOneTurnWakeOneWorkerAndCompleteOnTheirLoop() {
    var tasks = new AtomicLong();
    Gateway gateway =
        gateway(task -> {
          tasks.incrementAndGet();
          CompletableFuture.runAsync(task, Gateways.TIMER).join();
        });
    try (var loop = new TestLoop()) {
      var threads =
          loop.inIteration(() ->
              Stream.generate(() -> execute(gateway, GET).thenApply(done -> Thread.currentThread()))
                  .limit(5)
                  .toList());
      threads.forEach(
          thread -> assertEquals(loop.inIteration(Thread::currentThread), Await.result(thread)));
    }
    assertEquals(1, tasks.get());
  }

  @Test
  void aRequestCompletesAfterItsLoopHasStopped() {
    var late = new CompletableFuture<ResponseFrame.Item>();
    var loop = new TestLoop();
    Thread thread = loop.inIteration(Thread::currentThread);
    var write = loop.inIteration(() -> held(gateway(Runnable::run), INCREMENT, late));
    Await.until("the write is forwarded", nodes.held::isEmpty);
    loop.close();
    Await.until("the loop stops", () -> !thread.isAlive());
    late.complete(ResponseFrame.Item.getDefaultInstance());
    assertNull(failureIn(write));
  }

  @Test
  void aLaggingReplicaPassesAReadOn() {
    assertNull(failureOf(GET, Failure.NOT_CAUGHT_UP));
    assertEquals(List.of("n1", "n2"), nodes.visited);
  }

  @Test
  void aRefusedWriteIsRetriedUntilTheElectionEnds() {
    assertNull(failureOf(INCREMENT, UNAVAILABLE, NOT_LEADER, NOT_LEADER));
    assertEquals(List.of("n2", "n1", "n2", "n1"), nodes.visited);
  }

  @Test
  void withoutALeaderAWriteIsRefusedBeforeItsDeadline() {
    nodes.failures.addAll(Collections.nCopies(100, NOT_LEADER));
    assertEquals(UNAVAILABLE, failureOf(INCREMENT));
    assertEquals(Duration.ofSeconds(3), Duration.ofNanos(nanos.get()));
  }

  @Test
  void aWriteWithAnUnknownOutcomeIsNotRepeated() {
    assertEquals(OUTCOME_UNKNOWN, failureOf(INCREMENT, OUTCOME_UNKNOWN));
    assertEquals(List.of("n2"), nodes.visited);
  }

  @Test
  void aKeyedWriteIsRetriedAndStaysUnknownUntilTheLogDecides() {
    header.setIdempotencyKey("a");
    assertNull(failureOf(INCREMENT, OUTCOME_UNKNOWN));
    assertEquals(List.of(0, 1), nodes.incarnations);
    assertEquals(Failure.NOT_A_NUMBER, failureOf(INCREMENT, OUTCOME_UNKNOWN, Failure.NOT_A_NUMBER));
    assertEquals(OUTCOME_UNKNOWN, failureOf(INCREMENT, OUTCOME_UNKNOWN, OVERLOADED));
    nodes.failures.add(OUTCOME_UNKNOWN);
    nodes.failures.addAll(Collections.nCopies(100, NOT_LEADER));
    assertEquals(OUTCOME_UNKNOWN, failureOf(INCREMENT));
  }

  @Test
  void aWriteIsNotForwardedToANodeThatMightIgnorePartsOfIt() {
    state = Gateways.cluster(8);
    header.setLevel(Level.LEVEL_STRONG);
    assertNull(failureOf(GET));
    assertNull(failureOf(INCREMENT));
    assertEquals(List.of("n2", "n1"), nodes.visited);
  }

  @Test
  void aLostReadIsUnavailableRatherThanUnknown() {
    nodes.failures.addAll(Collections.nCopies(100, OUTCOME_UNKNOWN));
    assertEquals(UNAVAILABLE, failureOf(GET));
  }

  @Test
  void forwardingCanBeTurnedOff() {
    header.setNoForwarding(true);
    assertEquals(NOT_LEADER, failureOf(INCREMENT, NOT_LEADER));
    assertEquals(List.of("n1"), nodes.visited);
  }

  @Test
  void aMalformedTokenIsRejectedBeforeTheWrite() {
    header.setSession(KEY);
    assertEquals(Failure.TOKEN_MALFORMED, failureOf(INCREMENT));
    assertEquals(List.of(), nodes.visited);
  }

  @Test
  void requestsThatArriveTogetherShareATaskAndAreBounded() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    Gateway gateway = gateway(tasks::add);
    var responses = Stream.generate(() -> execute(gateway, GET)).limit(100).toList();
    assertEquals(1, tasks.size());
    tasks.remove().run();
    assertNull(failureIn(responses.get(0)));
    assertEquals(OVERLOADED, failureIn(responses.get(99)));

    var later = execute(gateway, GET);
    tasks.remove().run();
    assertNull(failureIn(later));
  }

  @Test
  void theRowsOfUnfinishedScansAreBounded() {
    var row =
        ScanResult.Row.newBuilder().setKey(KEY).setValue(ByteString.copyFrom(new byte[30 << 10]));
    nodes.success = Outcome.newBuilder().setScan(ScanResult.newBuilder().addRows(row)).build();
    Queue<Runnable> tasks = new ArrayDeque<>();
    Gateway gateway = gateway(tasks::add);
    for (int round = 0; round < 2; round++) {
      var scans =
          Stream.generate(() ->
                  gateway.scan(
                      Caller.current(),
                      header.build(),
                      Scan.getDefaultInstance(),
                      false,
                      Duration.ofSeconds(4)))
              .limit(2)
              .toList();
      tasks.remove().run();
      tasks.remove().run();
      assertNull(failureIn(scans.get(0)));
      assertEquals(OVERLOADED, failureIn(scans.get(1)));
    }
  }

  @Test
  void onlyRepeatableRequestsFollowANewLeaderWhileTheOldOneIsSilent() {
    Gateway gateway = gateway(Runnable::run);
    var late = new CompletableFuture<ResponseFrame.Item>();
    var plain = held(gateway, INCREMENT, late);
    header.setLevel(Level.LEVEL_STRONG);
    var read = held(gateway, GET, late);
    header.setIdempotencyKey("a");
    var keyed = held(gateway, INCREMENT, late);
    changeLeaderAfter(6);
    assertNull(failureIn(read));
    assertNull(failureIn(keyed));
    late.completeExceptionally(CapstanException.of(OUTCOME_UNKNOWN, "scripted"));
    assertEquals(OUTCOME_UNKNOWN, failureIn(plain));
    assertEquals(List.of("n2", "n2", "n2", "n1", "n1"), nodes.visited);
  }

  @Test
  void aLateSuccessCountsAfterTheHedgeWasRefused() {
    var late = new CompletableFuture<ResponseFrame.Item>();
    var write = writeWithRefusedHedge(late);
    late.complete(ResponseFrame.Item.getDefaultInstance());
    assertNull(failureIn(write));
  }

  @Test
  void aRefusedHedgeLeavesAnUnansweredWriteUnknown() {
    var late = new CompletableFuture<ResponseFrame.Item>();
    var write = writeWithRefusedHedge(late);
    changeLeaderAfter(20);
    late.completeExceptionally(CapstanException.of(OUTCOME_UNKNOWN, "scripted"));
    assertEquals(OUTCOME_UNKNOWN, failureIn(write));
  }

  @Test
  void aSlowRefusalDoesNotUseUpTheTimeForRetries() {
    var late = new CompletableFuture<ResponseFrame.Item>();
    var write = held(gateway(Runnable::run), INCREMENT, late);
    changeLeaderAfter(6);
    late.completeExceptionally(CapstanException.of(NOT_LEADER, "scripted"));
    assertNull(failureIn(write));
  }

  private CompletionStage<OperationResponse> writeWithRefusedHedge(
      CompletableFuture<ResponseFrame.Item> late) {
    header.setIdempotencyKey("a");
    nodes.failures.add(Failure.DISK_FULL);
    var write = held(gateway(Runnable::run), INCREMENT, late);
    changeLeaderAfter(2);
    Await.until("the hedge is refused", nodes.failures::isEmpty);
    assertEquals(List.of(1), nodes.incarnations);
    return write;
  }

  private CompletionStage<OperationResponse> held(
      Gateway gateway, Operation operation, CompletableFuture<ResponseFrame.Item> response) {
    nodes.held.add(response);
    return gateway.execute(Caller.current(), header.build(), operation, Duration.ofSeconds(20));
  }

  private void changeLeaderAfter(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
    leader = "n1";
  }

  private Gateway gateway(Executor workers) {
    Dispatcher dispatcher =
        new Dispatcher(
            "n1", nodes, workers, nodes, new LeaderCache(shard -> leader), new MembershipView());
    return new Gateway(
        () -> state,
        dispatcher,
        Gateways.NO_MIGRATIONS,
        Gateways.NO_FEEDS,
        Gateways.TIMEOUTS,
        50 << 10,
        nanos::get,
        Gateways.TIMER);
  }

  private CompletionStage<OperationResponse> execute(Gateway gateway, Operation operation) {
    return gateway.execute(Caller.current(), header.build(), operation, Duration.ofSeconds(4));
  }

  private @Nullable Failure failureOf(Operation operation, Failure... attempts) {
    nodes.failures.addAll(List.of(attempts));
    return failureIn(execute(gateway(Runnable::run), operation));
  }

  private static @Nullable Failure failureIn(CompletionStage<OperationResponse> response) {
    Outcome outcome = Await.result(response).outcome();
    return outcome.hasError() ? Failure.of(outcome.getError().getCode()) : null;
  }

  /** Nodes that fail as scripted and then succeed. Each attempt takes half a second. */
  private final class ScriptedNodes implements LocalOperations, Forwarder {
    Outcome success = Outcome.getDefaultInstance();

    /** The responses to the next forwarded requests, which the test completes. */
    final Queue<CompletableFuture<ResponseFrame.Item>> held = new ConcurrentLinkedQueue<>();

    final Queue<Failure> failures = new ConcurrentLinkedQueue<>();
    final List<Integer> incarnations = new CopyOnWriteArrayList<>();
    final List<String> visited = new CopyOnWriteArrayList<>();

    @Override
    public void check(Caller caller, OperationRequest request) {}

    @Override
    public CompletionStage<OperationResponse> execute(OperationRequest request, long arrivedNanos) {
      return completedFuture(
          new OperationResponse(OutcomeHeader.getDefaultInstance(), visit("n1", request.header())));
    }

    @Override
    public CompletionStage<ResponseFrame.Item> forward(
        String nodeId, RequestFrame.Item.Builder item, long deadlineNanos) {
      var response = held.poll();
      if (response != null) {
        visited.add(nodeId);
        return response;
      }
      return completedFuture(
          ResponseFrame.Item.newBuilder().setOutcome(visit(nodeId, item.getHeader())).build());
    }

    @Override
    public boolean isSuspected(String nodeId) {
      return false;
    }

    private Outcome visit(String node, OperationHeader sent) {
      incarnations.add(sent.getKeyspaceIncarnation());
      visited.add(node);
      nanos.addAndGet(500_000_000);
      Failure failure = failures.poll();
      return failure == null
          ? success
          : Outcome.newBuilder().setError(CapstanException.of(failure, "scripted").error()).build();
    }
  }
}
