package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.absent;
import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.header;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Ticker;
import io.capstan.server.testing.Await;
import io.capstan.v1.BatchGet;
import io.capstan.v1.BatchGetRequest;
import io.capstan.v1.BatchWriteRequest;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.DeleteRangeRequest;
import io.capstan.v1.GetResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanRequest;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact.Step;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Requests that meet the intents of a coordinator that has stopped. */
class AbandonedIntentsTest extends FaultyNodeFixture {
  private ByteString a;
  private ByteString b;
  private ByteString c;

  @BeforeEach
  void chooseKeys() {
    a = node.keyIn(0);
    b = node.keyIn(1);
    c = node.keyIn(2);
  }

  @Test
  void abandonedIntentsBlockConflictingRequestsUntilRecovery() {
    ByteString aborted = node.keyIn(1);
    node.dropped = command -> command.hasResolve() || command.hasDecide();
    assertRefused(
        Failure.DISK_FULL, "dropped", () -> node.transact(put(a, "never"), put(aborted, "never")));
    node.dropped = TransactionCommand::hasResolve;
    ByteString session =
        node.transact(header(), put(a, "new"), put(b, "new"), absent(c)).getHeader().getSession();

    assertEquals(3, node.metric("pending_intents"));
    assertEquals("", node.read(c), "a condition does not block reads");
    assertEquals("", node.read(node.keyIn(1)));
    assertWeakReadsPass(aborted);
    assertWeakReadsPass(b);
    assertReadsWait(session);
    assertWritesWait();
    assertPagesBeforeTheLocksPass();

    heal();
    node.awaitFinished();
    assertEquals(
        List.of("new", "new", ""), List.of(node.read(a), node.read(b), node.read(aborted)));
    assertTrue(node.metric("recoveries_total") >= 3);
    assertTrue(node.metric("aborts_total") >= 1);
  }

  @Test
  void anAbortDoesNotOvertakeItsPrepare() {
    AtomicReference<CompletionStage<?>> prepare = new AtomicReference<>();
    AtomicBoolean recovered = new AtomicBoolean();
    node.preparesMayPass = new CompletableFuture<>();
    node.dropped =
        command -> {
          recovered.compareAndSet(false, command.hasInquire());
          return false;
        };
    node.calls =
        own ->
            (shard, command, deadline) -> {
              CompletionStage<WriteOutcome> reply = own.call(shard, command, deadline);
              if (!command.getTransaction().hasPrepare()) {
                return reply;
              }
              prepare.set(reply);
              throw CapstanException.of(Failure.OUTCOME_UNKNOWN, "timed out");
            };
    assertRefused(
        Failure.UNAVAILABLE,
        "timed out",
        () -> node.transact(once(Level.LEVEL_UNSPECIFIED), put(b, "never"), put(a, "never")));

    node.preparesMayPass.complete(true);
    Objects.requireNonNull(prepare.get()).toCompletableFuture().join();
    node.awaitFinished();

    assertFalse(recovered.get());
    assertEquals("", node.read(a));
  }

  @Test
  void aDuplicateOfAWaitingPrepareLeavesNoIntent() {
    AtomicReference<CompletionStage<?>> duplicate = new AtomicReference<>();
    AtomicInteger logged = new AtomicInteger();
    node.preparesMayPass = new CompletableFuture<>();
    node.dropped =
        command -> {
          logged.addAndGet(command.hasPrepare() ? 1 : 0);
          return false;
        };
    node.calls =
        own ->
            (shard, command, deadline) -> {
              CompletionStage<WriteOutcome> reply = own.call(shard, command, deadline);
              if (command.getTransaction().hasPrepare()) {
                duplicate.set(own.call(shard, command, deadline));
                node.preparesMayPass.complete(true);
              }
              return reply;
            };

    assertTrue(node.transact(put(b, "new"), put(a, "new")).getApplied());
    Await.result(Objects.requireNonNull(duplicate.get()));
    node.awaitFinished();

    assertEquals(1, logged.get());
  }

  @Test
  void attemptsThatNeedAnUnreachableShardLockNothingUntilItReturns() {
    AtomicInteger prepares = new AtomicInteger();
    node.calls =
        own ->
            (shard, command, deadline) -> {
              if (shard == 2) {
                return CompletableFuture.failedFuture(
                    CapstanException.of(Failure.UNAVAILABLE, "no leader"));
              }
              prepares.addAndGet(command.getTransaction().hasPrepare() ? 1 : 0);
              return own.call(shard, command, deadline);
            };
    Step[] steps = {put(a, "new"), put(b, "new"), put(c, "new")};
    for (int attempt = 0; attempt < 3; attempt++) {
      assertRefused(
          Failure.UNAVAILABLE,
          "no leader",
          () -> node.transact(once(Level.LEVEL_UNSPECIFIED), steps));
      node.awaitFinished();
    }
    assertEquals(1, prepares.get());
    assertTrue(node.transact(put(a, "old"), put(b, "old")).getApplied());

    heal();
    assertTrue(node.transact(steps).getApplied());
    node.awaitFinished();
  }

  @Test
  @Tag("slow")
  void recoveryDoesNotAbortAnAttemptThatIsMerelySlow() {
    CompletableFuture<Boolean> voted = new CompletableFuture<>();
    AtomicLong allowedNanos = new AtomicLong();
    node.calls =
        own ->
            (shard, command, deadline) -> {
              allowedNanos.set(deadline - Ticker.system().nanos());
              var reply = own.call(shard, command, deadline);
              return command.getTransaction().hasPrepare()
                  ? reply.thenCombine(voted, (vote, passed) -> vote)
                  : reply;
            };
    double before = node.metric("recoveries_total");
    var commit =
        CompletableFuture.supplyAsync(
            () -> node.transact(once(Level.LEVEL_UNSPECIFIED), put(b, "new"), put(a, "new")));
    Await.until("a recovery has started", () -> node.metric("recoveries_total") > before);
    Await.until(
        "it has ended",
        () -> node.metric("recoveries_total") > before + 1 || node.metric("pending_intents") == 0);
    voted.complete(true);

    assertTrue(Await.result(commit).getResult().getApplied());
    assertTrue(allowedNanos.get() > Duration.ofSeconds(2).toNanos());
    node.awaitFinished();
  }

  @Test
  void aSingleShardBatchNeverLeavesAnIntent() {
    var request = BatchWriteRequest.newBuilder().setHeader(header().setSingleShard(true));
    for (ByteString key : List.of(a, b)) {
      request.getBatchWriteBuilder().addWritesBuilder().setPut(put(key, "new").getPut());
    }
    assertRefused(Failure.CROSS_SHARD, "single_shard", () -> node.data.batchWrite(request.build()));
    assertEquals(List.of("", ""), List.of(node.read(a), node.read(b)));

    request.getBatchWriteBuilder().getWritesBuilder(1).getPutBuilder().setKey(node.keyIn(0));
    assertTrue(node.data.batchWrite(request.build()).getResult().getApplied());
  }

  private static void assertWeakReadsPass(ByteString key) {
    for (Level level : List.of(Level.LEVEL_EVENTUAL, Level.LEVEL_SESSION)) {
      GetResponse read = node.read(once(level).setWantReceipt(true), key);
      assertFalse(read.getResult().getFound());
      assertFalse(read.getHeader().getReceipt().hasStalenessBoundMillis());
    }
  }

  private void assertReadsWait(ByteString session) {
    var strong = once(Level.LEVEL_STRONG);
    assertLocked(() -> node.read(strong, b));
    assertLocked(() -> node.read(once(Level.LEVEL_SESSION).setSession(session), b));
    assertLocked(() -> node.read(once(Level.LEVEL_BOUNDED).setMaxStalenessMillis(100), b));
    assertLocked(() ->
        node.data.scan(
            ScanRequest.newBuilder()
                .setHeader(once(Level.LEVEL_SESSION).setSession(session))
                .setScan(Scan.newBuilder().setShard(1).setPrefix(b))
                .build()));
    assertLocked(() ->
        node.data.batchGet(
            BatchGetRequest.newBuilder()
                .setHeader(once(Level.LEVEL_SESSION).setSession(session))
                .setBatchGet(BatchGet.newBuilder().addKeys(b))
                .build()));
    assertEquals(
        "new",
        node.transact(get(a), get(b)).getResults(1).getRow().getValue().toStringUtf8(),
        "a snapshot reads the committed intent");
    var packed = RequestFrame.newBuilder().setFormat(1);
    packed.addItemsBuilder().setHeader(strong.setShard(1)).getGetsBuilder().addIds(1).addKeys(b);
    ResponseFrame answer =
        ClientCalls.blockingUnaryCall(
            node.data.getChannel(),
            KeyValueGrpc.getPipelineMethod(),
            CallOptions.DEFAULT,
            packed.build());
    assertEquals(Failure.UNAVAILABLE.proto(), answer.getItems(0).getOutcome().getError().getCode());
  }

  private static void assertPagesBeforeTheLocksPass() {
    for (String prefix : List.of("a", "z")) {
      node.transact(
          Stream.generate(() -> put(node.keyIn(1, prefix), "")).limit(2).toArray(Step[]::new));
      var request =
          ScanRequest.newBuilder()
              .setHeader(once(Level.LEVEL_STRONG))
              .setScan(Scan.newBuilder().setShard(1).setLimit(1))
              .build();
      ScanResult page =
          (prefix.equals("a") ? node.data.scan(request) : node.data.reverseScan(request))
              .getResult();
      assertEquals(1, page.getRowsCount());
      assertTrue(page.getNext().toStringUtf8().startsWith(prefix));
    }
  }

  private void assertWritesWait() {
    var once = once(Level.LEVEL_UNSPECIFIED);
    assertLocked(() ->
        node.data.put(PutRequest.newBuilder().setHeader(once).setPut(put(c, "").getPut()).build()));
    assertLocked(() ->
        node.data.deleteRange(
            DeleteRangeRequest.newBuilder()
                .setHeader(once)
                .setDeleteRange(DeleteRange.newBuilder().setShard(1).setPrefix(b))
                .build()));
    assertLocked(() -> node.transact(once, put(node.keyIn(2), ""), absent(b)));
  }

  private static OperationHeader.Builder once(Level level) {
    return header().setNoForwarding(true).setLevel(level);
  }

  private static void assertLocked(Executable request) {
    assertRefused(Failure.UNAVAILABLE, "locked the rows", request);
  }
}
