package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.contention.ConflictBackoff;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.fake.FakeTicker;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions against scripted responses. The SDK's tests run them on real nodes. */
final class TransactionFailuresTest {
  private static final byte[] KEY = {1};

  private final AtomicInteger healthChanges = new AtomicInteger();
  private final AtomicInteger runs = new AtomicInteger();
  private final FakeTicker ticker = new FakeTicker();
  private FakeCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    try (CapstanClient client = cluster.client().build()) {
      Outcomes.done(
          client
              .admin()
              .createKeyspace("bank", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aLockTimeoutChangesNeitherTheLeaderNorItsHealth() throws Exception {
    try (CapstanClient client =
        cluster.client().onNode((node, answers) -> healthChanges.incrementAndGet()).build()) {
      Behaviour timeout = Behaviour.refuse(Failure.UNAVAILABLE);
      cluster.node(1).next(timeout, timeout, timeout, commit(true));
      client.transact(this::write);
      assertEquals(1, runs.get());
      assertEquals(0, healthChanges.get());
      var next =
          client.keyspace("bank").with(RequestOptions.DEFAULT.withReceipt(true)).put(KEY, KEY);
      assertEquals(1, next.receipt().orElseThrow().attempts());
    }
  }

  @Test
  void anEarlierReleaseIsReportedWithTheRemedy() {
    var refusal =
        CapstanException.of(
            Failure.INVALID_ARGUMENT, "the request holds no operation that this node knows");
    cluster.node(1).next(Behaviour.answer(Outcome.newBuilder().setError(refusal.error()).build()));
    CapstanException failure = failureOf(this::write);
    assertEquals(Failure.VERSION_UNSUPPORTED, failure.failure());
    assertTrue(failure.error().getMessage().contains("kv admin upgrade --finish"));
  }

  @Test
  void conflictsEndBeforeTheDeadlineWithADefiniteFailure() {
    cluster.node(1).always(commit(false));
    CapstanException failure =
        failureOf(tx -> {
          write(tx);
          ticker.advance(Duration.ofMillis(1600));
        });
    assertEquals(Failure.TRANSACTION_CONFLICT, failure.failure());
    assertEquals(2, runs.get(), "a third attempt would have had 200 ms for its commit");
  }

  @Test
  void aRetryThatLeavesNoTimeForItsCommitSendsNothing() {
    cluster.node(1).next(commit(false));
    CapstanException failure =
        failureOf(tx -> {
          write(tx);
          ticker.advance(Duration.ofMillis(runs.get() == 2 ? 4900 : 0));
        });
    assertEquals(Failure.TRANSACTION_CONFLICT, failure.failure());
  }

  /** The first call queues after its conflict, and the others before their commits. */
  @Test
  void aLateTurnEndsInAConflict() {
    cluster.formatIs(10);
    AtomicInteger waitMillis = new AtomicInteger();
    AtomicInteger commits = new AtomicInteger();
    cluster.node(1).always(contendedLeader(waitMillis, commits));
    try (CapstanClient client = ticker.open(cluster.client().deadline(Duration.ofSeconds(5)))) {
      for (int call = 1; call <= 2; call++) {
        waitMillis.set(700);
        assertConflicts(client, () -> 2200);
        assertEquals(call, runs.get(), "a second run would have exceeded the deadline");
      }
      commits.set(0);
      assertConflicts(client, () -> runs.get() == 3 ? 4900 : 0);
      assertEquals(0, commits.get(), "the response might have missed the deadline");
    }
  }

  /** Grants each turn after a wait, and fails each commit. */
  private Behaviour contendedLeader(AtomicInteger waitMillis, AtomicInteger commits) {
    var granted = TransactResult.newBuilder().setApplied(true).setContended(true).build();
    return (item, link) -> {
      Transact request = item.getOperation().getTransact();
      if (request.hasReserve()) {
        ticker.advance(
            Duration.ofMillis(request.getReserve().getCancel() ? 0 : waitMillis.getAndSet(0)));
        Behaviour.answer(Outcome.newBuilder().setTransact(granted).build()).handle(item, link);
      } else if (request.getStepsCount() > 0) {
        commits.incrementAndGet();
        commit(false).handle(item, link);
      } else {
        Behaviour.honest().handle(item, link);
      }
    };
  }

  private void assertConflicts(CapstanClient client, IntSupplier bodyMillis) {
    Consumer<TransactionContext> body =
        tx -> {
          tx.get("bank", KEY);
          ticker.advance(Duration.ofMillis(bodyMillis.getAsInt()));
          write(tx);
        };
    assertEquals(
        Failure.TRANSACTION_CONFLICT,
        assertThrows(CapstanException.class, () -> client.transact(body)).failure());
  }

  @Test
  void aBodyThatOutlastsTheDeadlineSendsNothing() {
    CapstanException failure =
        failureOf(tx -> {
          write(tx);
          ticker.advance(Duration.ofSeconds(5));
        });
    assertEquals(Failure.LIMIT_EXCEEDED, failure.failure());
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void aFailedValidationNamesTheExceptionOfTheBody() {
    var thrown = new IllegalArgumentException("overdrawn");
    CapstanException failure =
        failureOf(tx -> {
          tx.get("bank", KEY);
          ticker.advance(Duration.ofSeconds(5));
          throw thrown;
        });

    assertEquals(Failure.LIMIT_EXCEEDED, failure.failure());
    assertTrue(failure.error().getMessage().contains(thrown.toString()));
  }

  @Test
  void anInterruptBeforeTheCommitSendsNothing() {
    try (CapstanClient client = cluster.client().build();
        OpenTransaction tx = client.transactions().begin()) {
      write(tx);
      Thread.currentThread().interrupt();
      assertEquals(Failure.INTERRUPTED, assertThrows(CapstanException.class, tx::commit).failure());
      assertTrue(Thread.interrupted());
      assertEquals(0, cluster.node(1).receivedCount());
    }
  }

  @Test
  void anInterruptDuringTheCommitDoesNotLoseItsOutcome() {
    Thread caller = Thread.currentThread();
    cluster
        .node(1)
        .next(
            (item, link) -> {
              caller.interrupt();
              Behaviour.refuse(Failure.UNAVAILABLE).handle(item, link);
            },
            commit(true));
    try (CapstanClient client = cluster.client().build()) {
      client.transact(this::write);
      assertTrue(Thread.interrupted());
    }
  }

  @Test
  void evenASingleUnconfirmedReadIsValidated() {
    var stale = Outcome.newBuilder();
    stale.getGetBuilder().setFound(true);
    cluster.node(1).next(Behaviour.answer(stale.build()), commit(false));

    try (CapstanClient client = cluster.client().build()) {
      assertTrue(client.transactAndGet(tx -> tx.get("bank", KEY)).isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rowsAreReadAtLevelStrongWhileTheOutcomeIsUnknown(boolean settles) {
    Behaviour refusal = Behaviour.refuse(Failure.DISK_FULL);
    cluster.node(1).next(Behaviour.breakStream(), refusal, refusal);
    try (CapstanClient client = cluster.client().build()) {
      UnknownWrite unknown =
          UnknownWrite.of(assertThrows(CapstanException.class, () -> client.transact(this::write)))
              .orElseThrow();
      Keyspace bank = client.keyspace("bank");
      assertThrows(CapstanException.class, () -> bank.retry(unknown));

      assertTrue(isStrong(() -> bank.get(KEY)));
      assertTrue(isStrong(() -> bank.batchGet(List.of(KEY))));
      assertFalse(isStrong(() -> bank.get(new byte[] {2})));
      assertFalse(isStrong(() -> bank.in(client.newSession()).get(KEY)));
      assertTrue(client.session().token().hasUnknownFloors());

      if (settles) {
        cluster.node(1).next(commit(true));
        bank.retry(unknown);
      } else {
        unknown.forget();
      }
      assertFalse(isStrong(() -> bank.get(KEY)));
      assertFalse(client.session().token().hasUnknownFloors());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRowThatWasReadAndThenWrittenIsInDoubt(boolean deletes) {
    byte[] onlyRead = {2};
    try (CapstanClient client = cluster.client().deadline(Duration.ofMinutes(1)).build();
        OpenTransaction tx = client.transactions().begin()) {
      tx.get("bank", KEY);
      tx.get("bank", onlyRead);
      if (deletes) {
        tx.delete("bank", KEY);
      } else {
        write(tx);
      }
      cluster.node(1).next(Behaviour.breakStream(), Behaviour.refuse(Failure.DISK_FULL));
      assertThrows(CapstanException.class, tx::commit);

      Keyspace bank = client.keyspace("bank");
      assertAll(
          () -> assertTrue(isStrong(() -> bank.get(KEY)), "get"),
          () ->
              assertTrue(isStrong(() -> assertFalse(bank.scan(ScanRange.all()).hasNext())), "scan"),
          () ->
              assertTrue(
                  Session.parse(client.session().text()).token().hasUnknownFloors(), "token"),
          () -> assertFalse(isStrong(() -> bank.get(onlyRead)), "a row that was only read"));
    }
  }

  @Test
  void aBatchOfUnknowableOutcomeIsReadAsOneSnapshot() throws Exception {
    List<byte[]> keys = IntStream.range(0, 16).mapToObj(i -> new byte[] {(byte) i}).toList();
    try (FakeCluster sharded = new FakeCluster(2);
        CapstanClient client = sharded.client().build()) {
      Outcomes.done(
          client
              .admin()
              .createKeyspace("bank", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
      Keyspace bank = client.keyspace("bank").with(RequestOptions.DEFAULT.withReceipt(true));
      assertEquals(2, bank.batchGet(keys).receipts().size());
      sharded.node(1).next(Behaviour.breakStream(), Behaviour.refuse(Failure.SESSION_EXPIRED));
      List<WriteOp> deletes = keys.stream().<WriteOp>map(WriteOp::delete).toList();
      assertThrows(CapstanException.class, () -> bank.batchWrite(deletes));

      List<Receipt> receipts = bank.batchGet(keys).receipts();

      assertEquals(1, receipts.size());
      Session resumed = Session.parse(client.session().text());
      assertEquals(1, bank.in(resumed).batchGet(keys).receipts().size());
      assertEquals(io.capstan.v1.Level.LEVEL_SESSION, receipts.get(0).served().getLevelAsked());
    }
  }

  @Test
  void aBatchIsNotInDoubtUntilAnAttemptMayCommitAcrossShards() {
    List<OperationHeader> sent = new CopyOnWriteArrayList<>();
    Behaviour refusal =
        (item, link) -> {
          sent.add(item.getHeader());
          Behaviour.refuse(Failure.DISK_FULL).handle(item, link);
        };
    cluster.node(1).next(Behaviour.breakStream(), refusal);
    try (CapstanClient client = cluster.client().build()) {
      Keyspace bank = client.keyspace("bank");
      List<WriteOp> deletes = List.of(WriteOp.delete(KEY), WriteOp.delete(new byte[] {2}));
      UnknownWrite unknown =
          UnknownWrite.of(assertThrows(CapstanException.class, () -> bank.batchWrite(deletes)))
              .orElseThrow();
      assertFalse(isStrong(() -> bank.get(KEY)));
      assertFalse(client.session().token().hasUnknownFloors());

      cluster.node(1).next(Behaviour.refuse(Failure.CROSS_SHARD), refusal, refusal);
      assertThrows(CapstanException.class, () -> bank.retry(unknown));
      assertThrows(CapstanException.class, () -> bank.retry(unknown));

      assertTrue(isStrong(() -> bank.get(KEY)));
      assertEquals(
          List.of(true, false, false), sent.stream().map(OperationHeader::getSingleShard).toList());
      assertEquals(1, sent.stream().map(OperationHeader::getRequestId).distinct().count());
    }
  }

  @Test
  void aReadInDoubtDoesNotRelyOnTheCachedDefaultLevel() throws Exception {
    try (CapstanClient client = cluster.client().build()) {
      var options =
          KeyspaceOptions.newBuilder().setDefaultLevel(io.capstan.v1.Level.LEVEL_STRONG).build();
      Outcomes.done(client.admin().createKeyspace("vault", Mode.MODE_STRONG, options));
      cluster.node(1).next(Behaviour.breakStream(), Behaviour.refuse(Failure.DISK_FULL));
      assertThrows(CapstanException.class, () -> client.transact(tx -> tx.put("vault", KEY, KEY)));

      OperationHeader read = headerOf(() -> client.keyspace("vault").get(KEY));

      assertTrue(SessionToken.parse(read.getSession().toByteArray()).hasUnknownFloors());
    }
  }

  @Test
  void anExportedSessionNeedsLeadersIfItsBatchWasRetriedAcrossShards() throws Exception {
    cluster
        .node(1)
        .next(
            Behaviour.refuse(Failure.CROSS_SHARD),
            Behaviour.breakStream(),
            Behaviour.refuse(Failure.DISK_FULL));
    try (CapstanClient client = cluster.client().build()) {
      Session session = client.newSession();
      List<WriteOp> deletes = List.of(WriteOp.delete(KEY), WriteOp.delete(new byte[] {2}));
      assertThrows(
          CapstanException.class, () -> client.keyspace("bank").in(session).batchWrite(deletes));

      SessionToken exported = Session.parse(session.text()).token();
      var view = Outcomes.done(client.cluster());
      assertFalse(view.newSession().isForeign(exported));
      assertEquals(
          SessionToken.READ_STRONG, exported.strongFloor(view.shards().get(0).getLineage()));
    }
  }

  private boolean isStrong(Runnable read) {
    return headerOf(read).getLevel() == io.capstan.v1.Level.LEVEL_STRONG;
  }

  private OperationHeader headerOf(Runnable read) {
    CompletableFuture<OperationHeader> header = new CompletableFuture<>();
    Behaviour recording =
        (item, link) -> {
          header.complete(item.getHeader());
          Behaviour.honest().handle(item, link);
        };
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.node(node).always(recording));
    read.run();
    assertTrue(header.isDone());
    return header.join();
  }

  @Test
  void aRowThatMayNotBeReservedCausesNoRefusalsInLaterTransactions() throws Exception {
    cluster.formatIs(10);
    AtomicInteger refusals = new AtomicInteger();
    Behaviour readOnlyPrices =
        (item, link) -> {
          Transact request = item.getOperation().getTransact();
          if (request.hasReserve()) {
            refusals.incrementAndGet();
            Behaviour.refuse(Failure.PERMISSION_DENIED).handle(item, link);
          } else if (request.getStepsCount() == 0) {
            Behaviour.honest().handle(item, link);
          } else {
            var result =
                TransactResult.newBuilder()
                    .setApplied(runs.get() > 1)
                    .setFailedStep(request.getSteps(0).hasCheck() ? 0 : 1);
            Behaviour.answer(Outcome.newBuilder().setTransact(result).build()).handle(item, link);
          }
        };
    try (CapstanClient client = cluster.client().deadline(Duration.ofMinutes(1)).build()) {
      Outcomes.done(
          client
              .admin()
              .createKeyspace("prices", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
      cluster.node(1).always(readOnlyPrices);
      for (int i = 0; i < 3; i++) {
        client.transact(tx -> {
          tx.get("prices", KEY);
          write(tx);
        });
      }
    }
    assertEquals(1, refusals.get());
  }

  @Test
  void anExplicitCommitIsAttemptedOnce() {
    cluster.node(1).next(commit(false));
    try (CapstanClient client = cluster.client().build();
        OpenTransaction tx = client.transactions().begin()) {
      write(tx);
      assertEquals(
          Failure.TRANSACTION_CONFLICT, assertThrows(CapstanException.class, tx::commit).failure());
      assertThrows(IllegalStateException.class, tx::commit);
    }
  }

  @Test
  void theBackoffGrowsWithConflictsAndShrinksTowardTheDeadline() {
    assertEquals(40, ConflictBackoff.windowNanos(1, 10, 8000));
    assertEquals(640, ConflictBackoff.windowNanos(99, 10, 8000));
    assertEquals(10, ConflictBackoff.windowNanos(99, 10, 30));
  }

  @Test
  void anIgnoredFailureOfAWritePreventsTheCommit() {
    Consumer<TransactionContext> body =
        tx -> {
          write(tx);
          assertThrows(CapstanException.class, () -> tx.delete("nowhere", KEY));
        };
    try (CapstanClient client = cluster.client().build();
        OpenTransaction open = client.transactions().begin()) {
      assertThrows(IllegalStateException.class, () -> client.transact(body));
      body.accept(open);
      assertThrows(IllegalStateException.class, open::commit);
    }
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void onlyAnExplicitTransactionMayBeUsedByAnotherThread() {
    Consumer<TransactionContext> body =
        tx ->
            CompletableFuture.runAsync(() -> write(tx), task -> new Thread(task).start())
                .exceptionally(ignored -> null)
                .join();
    cluster.node(1).always(commit(true));
    try (CapstanClient client = cluster.client().build();
        OpenTransaction open = client.transactions().begin()) {
      assertThrows(IllegalStateException.class, () -> client.transact(body));
      body.accept(open);
      open.commit();
    }
    assertEquals(1, cluster.node(1).receivedCount());
  }

  @Test
  void aWaitingBodyRunsNoOtherTasksOfItsPool() throws Exception {
    ForkJoinPool pool = new ForkJoinPool(1);
    // A waiting worker helps only the default executor, which depends on the number of processors.
    var runner =
        new CompletableFuture<Thread>() {
          @Override
          public Executor defaultExecutor() {
            return pool;
          }
        };
    Consumer<TransactionContext> body =
        tx ->
            assertNotSame(
                Thread.currentThread(),
                Waiting.onRead(() -> runner.completeAsync(Thread::currentThread)));
    try (CapstanClient client = cluster.client().build()) {
      CompletableFuture.runAsync(() -> client.transact(body), pool).get(30, TimeUnit.SECONDS);
    } finally {
      pool.shutdownNow();
    }
  }

  private void write(TransactionContext tx) {
    runs.incrementAndGet();
    tx.put("bank", KEY, KEY);
  }

  private CapstanException failureOf(Consumer<TransactionContext> body) {
    try (CapstanClient client =
        cluster.client().ticker(ticker).deadline(Duration.ofSeconds(5)).build()) {
      return assertThrows(CapstanException.class, () -> client.transact(body));
    }
  }

  private static Behaviour commit(boolean applied) {
    return Behaviour.answer(
        Outcome.newBuilder().setTransact(TransactResult.newBuilder().setApplied(applied)).build());
  }
}
