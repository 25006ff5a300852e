package io.capstan.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The retry loop against scripted responses, on a manual clock. */
final class AsyncTransactionsTest {
  private static final byte[] KEY = {1};
  private static final byte[] OTHER = {2};
  private static final ByteString SNAPSHOT = ByteString.copyFromUtf8("snapshot");

  private final ManualTime time = new ManualTime();
  private final AtomicInteger runs = new AtomicInteger();
  private final List<Transact> sent = new CopyOnWriteArrayList<>();
  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    cluster.formatIs(10);
    try (CapstanClient admin = cluster.client().build()) {
      Outcomes.done(
          admin
              .admin()
              .createKeyspace("bank", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
    }
    client = time.open(cluster.client().deadline(Duration.ofSeconds(5)));
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aReadInFlightDoesNotSeeALaterWrite() {
    cluster.node(1).next(Behaviour.held(), Behaviour.held(), applied());
    var seen =
        run(tx -> {
          var before = tx.get("bank", KEY);
          var other = tx.get("bank", OTHER);
          tx.put("bank", KEY, KEY);
          return other.thenCompose(read -> before);
        });
    time.runUntil(() -> cluster.node(1).receivedCount() == 2);
    cluster.node(1).answerHeld();
    assertTrue(await(seen).isEmpty());
    assertTrue(sent.get(0).getSteps(0).getCompareAndSet().getAbsent());
  }

  @Test
  void aBodyThatLeavesAReadInFlightWritesNothing() {
    cluster.node(1).next(Behaviour.held(), applied());
    var result =
        run(tx -> {
          Futures.ignoreFailure(tx.get("bank", OTHER));
          return write(tx);
        });
    assertInstanceOf(IllegalStateException.class, failureOf(result));
    assertEquals(List.of(), sent);
  }

  @Test
  void aCanceledOrOverdueBodyWritesNothing() {
    CompletableFuture<Integer> gate = new CompletableFuture<>();
    var canceled = run(tx -> write(tx).thenCompose(written -> gate));
    var overdue = run(tx -> write(tx).thenCompose(written -> gate));
    assertTrue(canceled.cancel(true));
    assertEquals(Failure.LIMIT_EXCEEDED, codeOf(overdue));
    gate.complete(0);
    time.sweep();
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void cancelingACommitInFlightKeepsItsOutcomeButPreventsARetry() {
    for (boolean applies : List.of(true, false)) {
      CompletableFuture<Runnable> respond = new CompletableFuture<>();
      cluster
          .node(1)
          .next((item, link) ->
              respond.complete(() -> (applies ? applied() : failedAt(0)).handle(item, link)));
      var result = run(this::write);
      Runnable response = await(respond);
      assertFalse(result.cancel(true));
      response.run();
      time.runUntil(result::isDone);
      assertEquals(!applies, result.isCancelled());
      assertEquals(!applies, result.isCompletedExceptionally());
      assertEquals(1, runs.getAndSet(0));
    }
  }

  @Test
  void theBodyRunsAgainAfterAConflictButNotAfterAnUnknownOutcome() {
    cluster.node(1).next(failedAt(0), Behaviour.breakStream(), Behaviour.refuse(Failure.DISK_FULL));
    assertTrue(UnknownWrite.of(failureOf(run(this::write))).isPresent());
    assertEquals(2, runs.get());
  }

  @Test
  void aSnapshotWithAnUnknownSecondKeyspaceFailsAfterOneViewRefresh() throws Exception {
    cluster.node(1).always(Behaviour.refuse(Failure.KEYSPACE_UNKNOWN));
    var keyspaces = List.of(client.keyspaceAsync("bank"), client.keyspaceAsync("nowhere"));

    var opened = Snapshot.openAsync(Duration.ofMinutes(1), keyspaces);

    assertEquals(Failure.KEYSPACE_UNKNOWN, Outcomes.failed(opened).failure());
    assertEquals(2, cluster.node(1).receivedCount());
  }

  @Test
  void aWriteToAnUnknownKeyspaceFailsTheTransaction() {
    var result =
        run(tx -> {
          tx.delete("nowhere", KEY);
          return write(tx);
        });
    assertEquals(Failure.KEYSPACE_UNKNOWN, codeOf(result));
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void anIncrementGoesFirstAndItsFailureIsFinalOnlyWithValidReads() {
    Function<AsyncTransactionContext, CompletionStage<Void>> body =
        tx ->
            tx.get("bank", KEY)
                .thenCompose(read -> write(tx))
                .thenRun(() -> tx.increment("bank", OTHER, -1, Bounds.atLeast(0)));
    cluster.node(1).next(Behaviour.honest(), failedAt(0), failedAt(1));
    cluster
        .node(1)
        .always((item, link) -> {
          Operation operation = item.getOperation();
          Behaviour read = operation.hasGet() ? Behaviour.honest() : applied();
          int increment =
              operation.getTransact().getStepsList().stream()
                  .map(Transact.Step::hasBoundedIncrement)
                  .toList()
                  .indexOf(true);
          (increment < 0 ? read : failedAt(increment)).handle(item, link);
        });
    assertInstanceOf(OutOfBoundsException.class, failureOf(run(body)));
    assertTrue(sent.get(0).getSteps(0).hasBoundedIncrement());
    assertEquals(2, runs.get());
  }

  @Test
  void aReaderOfTheSameKeysRetriesWithoutAHold() {
    cluster.node(1).next(applied(), Behaviour.honest(), failedAt(0));
    cluster.node(1).always(applied());
    await(
        run(tx ->
            tx.getAll("bank", List.of(KEY, OTHER))
                .thenCompose(read ->
                    runs.get() == 1
                        ? tx.get("bank", new byte[3])
                        : completedFuture(Optional.empty()))));
    assertEquals(2, runs.get());
    assertTrue(sent.stream().allMatch(request -> request.getHoldMillis() == 0));
  }

  @Test
  void aReaderOfOtherRowsRetriesFromAHeldSnapshotAndReleasesIt() {
    conflictTwice();
    cluster.node(1).always(applied());
    await(run(this::readMoreOnRetry));
    time.runUntil(() -> sent.size() == 7);
    assertTrue(sent.get(3).getHoldMillis() > 0 && sent.get(3).getProvisional());
    assertTrue(sent.stream().skip(4).allMatch(request -> request.getSnapshot().equals(SNAPSHOT)));
    assertTrue(sent.get(6).getRelease());
  }

  @Test
  void aTransactionWhoseRequestsUsedItsTimeIsUnavailable() throws Exception {
    var read = new CompletableFuture<Runnable>();
    cluster
        .node(1)
        .next((item, link) -> read.complete(() -> Behaviour.honest().handle(item, link)));
    var gate = new CompletableFuture<Boolean>();
    var arrived = new CompletableFuture<Boolean>();
    var result =
        run(tx ->
            tx.get("bank", KEY)
                .thenRun(() -> arrived.complete(true))
                .thenCompose(row -> gate)
                .thenCompose(open -> write(tx)));
    Runnable respond = Outcomes.done(read);
    time.advance(Duration.ofMillis(4900));
    respond.run();
    Outcomes.done(arrived);
    time.advance(Duration.ofMillis(100));
    gate.complete(true);
    assertEquals(Failure.UNAVAILABLE, codeOf(result));
  }

  @Test
  void aReadersLateRetryThatRunsOutOfTimeReportsItsConflict() throws Exception {
    cluster.node(1).next(Behaviour.honest(), failedAt(0), applied(), applied());
    cluster.node(1).always(applied());
    var gates = List.of(new CompletableFuture<Boolean>(), new CompletableFuture<Boolean>());
    var result = run(tx -> gates.get(runs.get() - 1).thenCompose(open -> tx.get("bank", KEY)));
    time.advance(Duration.ofMillis(2200));
    gates.get(0).complete(true);
    time.runUntil(() -> runs.get() == 2);
    time.advance(Duration.ofMillis(2800));
    gates.get(1).complete(true);
    assertEquals(Failure.TRANSACTION_CONFLICT, codeOf(result));
  }

  @Test
  void aReaderRetriesAlthoughItsFirstAttemptTookHalfOfTheDeadline() throws Exception {
    assertTrue(Outcomes.done(readWithLateConflict()).isEmpty());
    assertEquals(2, runs.get());
  }

  @Test
  void aReaderReportsALateConflictUntilTheUpgradeIsFinished() throws Exception {
    client.close();
    cluster.formatIs(9);
    client = time.open(cluster.client().deadline(Duration.ofSeconds(5)));
    assertEquals(Failure.TRANSACTION_CONFLICT, Outcomes.failed(readWithLateConflict()).failure());
    assertEquals(1, runs.get());
  }

  @Test
  void aReaderThatLosesItsSnapshotIsValidated() {
    conflictTwice();
    cluster.node(1).next(applied(), applied(), Behaviour.refuse(Failure.SNAPSHOT_EXPIRED));
    cluster.node(1).always(applied());
    await(run(this::readMoreOnRetry));
    assertTrue(sent.get(sent.size() - 1).getSteps(1).hasCheckRange());
    assertEquals(3, runs.get());
  }

  @Test
  void aReaderThatCannotHoldASnapshotStillFinishes() {
    conflictTwice();
    cluster
        .node(1)
        .next(Behaviour.refuse(Failure.LIMIT_EXCEEDED), Behaviour.honest(), applied(), applied());
    assertTrue(await(run(this::readMoreOnRetry)).isEmpty());
  }

  @Test
  void scansAndIncrementsAreRefusedUntilTheUpgradeIsFinished() {
    client.close();
    cluster.formatIs(9);
    client = time.open(cluster.client());
    assertEquals(Failure.VERSION_UNSUPPORTED, codeOf(run(tx -> tx.scan("bank", ScanRange.all()))));
    assertEquals(
        Failure.VERSION_UNSUPPORTED,
        codeOf(run(tx -> write(tx).thenRun(() -> tx.increment("bank", KEY, 1)))));
    assertEquals(0, cluster.node(1).receivedCount());
  }

  private CompletableFuture<Optional<byte[]>> readWithLateConflict() throws Exception {
    var validation = new CompletableFuture<Runnable>();
    cluster
        .node(1)
        .next(
            Behaviour.honest(),
            (item, link) -> validation.complete(() -> failedAt(0).handle(item, link)));
    var slowBody = new CompletableFuture<Boolean>();
    var read = run(tx -> slowBody.thenCompose(due -> tx.get("bank", KEY)));
    time.advance(Duration.ofMillis(1500));
    slowBody.complete(true);
    Runnable conflict = Outcomes.done(validation);
    cluster.node(1).always(applied());
    time.advance(Duration.ofSeconds(1));
    conflict.run();
    return read;
  }

  /** Answers the first two attempts of {@link #readMoreOnRetry}. */
  private void conflictTwice() {
    cluster
        .node(1)
        .next(Behaviour.honest(), failedAt(0), Behaviour.honest(), applied(), failedAt(0));
  }

  private CompletionStage<List<Row>> readMoreOnRetry(AsyncTransactionContext tx) {
    return tx.get("bank", KEY)
        .thenCompose(read ->
            runs.get() == 1 ? completedFuture(List.of()) : tx.scan("bank", ScanRange.all()));
  }

  private CompletableFuture<Integer> write(AsyncTransactionContext tx) {
    tx.put("bank", KEY, KEY);
    return completedFuture(0);
  }

  private <T> CompletableFuture<T> run(Function<AsyncTransactionContext, CompletionStage<T>> body) {
    return client.transactAsync(
        tx -> {
          runs.incrementAndGet();
          return body.apply(tx);
        },
        Runnable::run);
  }

  private <T> T await(CompletableFuture<T> result) {
    time.runUntil(result::isDone);
    return result.join();
  }

  private Throwable failureOf(CompletableFuture<?> result) {
    return Futures.unwrap(assertThrows(CompletionException.class, () -> await(result)));
  }

  private Failure codeOf(CompletableFuture<?> result) {
    return assertInstanceOf(CapstanException.class, failureOf(result)).failure();
  }

  /** Succeeds as a cluster without rows would. */
  private Behaviour applied() {
    var empty = Collections.nCopies(3, TransactResult.StepResult.getDefaultInstance());
    return answer(
        TransactResult.newBuilder().setApplied(true).setSnapshot(SNAPSHOT).addAllResults(empty));
  }

  private Behaviour failedAt(int step) {
    return answer(TransactResult.newBuilder().setFailedStep(step));
  }

  private Behaviour answer(TransactResult.Builder result) {
    return (item, link) -> {
      sent.add(item.getOperation().getTransact());
      Behaviour.answer(Outcome.newBuilder().setTransact(result).build()).handle(item, link);
    };
  }
}
