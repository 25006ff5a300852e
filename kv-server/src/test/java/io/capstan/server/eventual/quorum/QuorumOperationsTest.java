package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.eventual.WriteDrain;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.eventual.hints.HintDelivery;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.replica.HintTotals;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FakeTimers;
import io.capstan.server.testing.TestLoop;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A coordinator over three replicas, some of which are unavailable. */
@Timeout(60)
class QuorumOperationsTest {
  private static final Duration HEDGE_AFTER = Duration.ofMillis(5);
  private static final Duration DEADLINE = Duration.ofSeconds(5);
  private static final List<String> NODES = List.of("a", "b", "c");
  private static final ReplicaKey KEY = new ReplicaKey(2, 7, ByteString.copyFromUtf8("k"));

  private final FakeReplica a = new FakeReplica();
  private final FakeReplica b = new FakeReplica();
  private final FakeReplica c = new FakeReplica();
  private final Map<String, FakeReplica> replicas = Map.of("a", a, "b", b, "c", c);
  private final AtomicLong nanos = new AtomicLong();
  private volatile Duration pageTime = Duration.ZERO;
  private final Ticker ticker = nanos::get;
  private final ScheduledExecutorService timers = Threads.scheduler("test-timer");
  private final HintStore hints = new HintStore(a.store, a.writer(), 2, 1 << 20, () -> true);
  private final QuorumOperations quorum =
      new QuorumOperations(
          this::replica,
          hints,
          ticker,
          timers,
          HEDGE_AFTER,
          new RoundTrips(),
          incarnation -> false);

  /** Advances the clock while a request is in flight. No hedge or deadline fires otherwise. */
  private <T> CompletionStage<T> after(Duration time, CompletionStage<T> request) {
    nanos.addAndGet(time.toNanos());
    return request;
  }

  private Optional<Replica> replica(String node) {
    return Optional.ofNullable(replicas.get(node))
        .map(each -> pageTime.isZero() ? each : new SlowPages(each));
  }

  private final class SlowPages extends ForwardingReplica {
    SlowPages(Replica replica) {
      super(replica);
    }

    @Override
    public CompletionStage<RowPage> page(PageRequest request) {
      return after(pageTime, super.page(request));
    }
  }

  @AfterEach
  void close() {
    quorum.close();
    timers.shutdownNow();
    replicas.values().forEach(FakeReplica::close);
  }

  private static Row row(long time, String value) {
    return Row.of(new Stamp(new HybridTime(time), 0, 0, 0), ByteString.copyFromUtf8(value));
  }

  private CompletionStage<WriteResult> write(ReplicaKey key, Row row, int needed) {
    return quorum.write(
        key, row, QuorumRule.of(NODES, needed), ticker.nanos() + DEADLINE.toNanos());
  }

  private CompletionStage<ReadResult> read(int needed, SessionFloor floor) {
    return quorum.read(
        KEY,
        QuorumRule.of(NODES, needed),
        QuorumRule.majority(NODES),
        floor,
        ticker.nanos() + DEADLINE.toNanos());
  }

  private static Failure failure(CompletionStage<?> stage) {
    return stage
        .handle((done, thrown) -> CapstanException.from(thrown).failure())
        .toCompletableFuture()
        .join();
  }

  @Test
  void aDrainWaitsBrieflyForTheWritesOfItsKeyspace() {
    FakeTimers time = new FakeTimers();
    WriteDrain drain = new WriteDrain(quorum::isBusy, time, time);
    c.mute(true);
    CompletionStage<WriteResult> write = write(KEY, row(1, "v"), 3);
    var other = drain.await(KEY.keyspaceIncarnation() + 1).toCompletableFuture();
    var expiring = drain.await(KEY.keyspaceIncarnation()).toCompletableFuture();

    time.advance(Duration.ofMillis(290));
    assertTrue(other.isDone());
    assertFalse(expiring.isDone());
    var drained = drain.await(KEY.keyspaceIncarnation()).toCompletableFuture();
    time.advance(Duration.ofMillis(20));
    assertTrue(expiring.isDone());
    assertFalse(drained.isDone());

    c.answerLate();
    var unused = Await.result(write);
    time.advance(Duration.ofMillis(10));
    assertTrue(drained.isDone());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void peersAnswerAPackWhoseLocalReadHangs(int needed) {
    Replica hung =
        new ForwardingReplica(a) {
          @Override
          public boolean isLocal() {
            return true;
          }

          @Override
          public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
            return new CompletableFuture<>();
          }
        };
    try (TestLoop loop = new TestLoop();
        var reads =
            new QuorumOperations(
                node -> node.equals("a") ? Optional.of(hung) : replica(node),
                hints,
                ticker,
                timers,
                HEDGE_AFTER,
                new RoundTrips(),
                incarnation -> false)) {
      var read =
          loop.inIteration(() ->
              reads.readAgreed(List.of(KEY), QuorumRule.of(NODES, needed), DEADLINE.toNanos()));
      assertEquals(
          Set.copyOf(NODES.subList(1, 1 + needed)),
          Await.result(after(HEDGE_AFTER, read)).answered());
    }
  }

  @Test
  void aWriteReachesEveryReplica() {
    Await.result(write(KEY, row(1, "v"), 2).toCompletableFuture());
    Await.until(
        "all replicas have the row", () -> replicas.values().stream().allMatch(this::hasRow));
  }

  private boolean hasRow(FakeReplica replica) {
    return replica.held(KEY).equals(Optional.of(row(1, "v")));
  }

  @Test
  void aWriteKeepsItsDeadlineIfItsThreadPausesBeforeSending() {
    ManualScheduler sweeps = new ManualScheduler();
    Function<String, Optional<Replica>> afterPause =
        node -> {
          nanos.addAndGet(Duration.ofMillis(500).toNanos());
          sweeps.tick();
          return replica(node);
        };
    c.mute(true);
    try (QuorumOperations paused =
        new QuorumOperations(
            afterPause,
            hints,
            ticker,
            sweeps,
            HEDGE_AFTER,
            new RoundTrips(),
            incarnation -> false)) {
      var write =
          after(
              DEADLINE, paused.write(KEY, row(1, "v"), QuorumRule.all(NODES), DEADLINE.toNanos()));
      sweeps.tick();

      assertTrue(write.toCompletableFuture().isDone());
      assertEquals(Failure.OUTCOME_UNKNOWN, failure(write));
    } finally {
      sweeps.shutdownNow();
    }
  }

  @Test
  void hintedHandoffUpdatesAReplicaWhenItReturns() {
    c.outOfReach(true);
    WriteResult done = Await.result(write(KEY, row(1, "v"), 2).toCompletableFuture());
    assertEquals(Set.of("c"), done.hinted());
    Await.until("the hint is kept", () -> hints.pending().equals(Map.of("c", 1L)));
    try (HintDelivery delivery =
        new HintDelivery(hints, this::replica, () -> 0, Runnable::run, timers)) {
      c.outOfReach(false);
      Await.until("c has the row", () -> hasRow(c));
      Await.until("the hint is gone", () -> hints.pending().isEmpty());
      assertEquals(List.of(), hints.firstPage("c", 10), delivery::toString);
    }
  }

  @Test
  void onlyTheNewestHintOfAKeyIsKept() {
    c.outOfReach(true);
    Await.result(write(KEY, row(2, "new"), 2).toCompletableFuture());
    Await.result(write(KEY, row(1, "old"), 2).toCompletableFuture());
    Await.until("kept", () -> hints.firstPage("c", 10).size() == 1);
    assertEquals(row(2, "new"), hints.firstPage("c", 10).get(0).row());
  }

  @Test
  void hintsAreBoundedForEachNodeAndStillCountedAfterARestart() {
    c.outOfReach(true);
    for (int i = 0; i < 2; i++) {
      ReplicaKey key = new ReplicaKey(2, i, ByteString.copyFromUtf8("k" + i));
      Await.result(write(key, row(1, "v"), 2).toCompletableFuture());
    }
    Await.until("two are kept", () -> hints.total() == 2);
    Await.result(write(KEY, row(1, "v"), 2).toCompletableFuture());
    Await.until("the third is dropped", () -> hints.dropped() == 1);
    assertEquals(2, HintTotals.of(a.store).of("c").rows());
  }

  @Test
  void aWriteWithoutAReachableQuorumIsRefusedWithoutEffect() {
    b.outOfReach(true);
    c.outOfReach(true);
    assertEquals(Failure.UNAVAILABLE, failure(write(KEY, row(1, "v"), 2)));
    assertEquals(Optional.empty(), a.held(KEY));
    assertEquals(0, hints.total());
  }

  @Test
  void aTimedOutWriteHasAnUnknownOutcomeAndLeavesHints() {
    b.mute(true);
    c.failing(true);
    CompletionStage<WriteResult> write = write(KEY, row(1, "v"), 2);
    a.with(KEY, row(1, "v")); // Replica a acknowledges in order, so it has answered the write.
    assertEquals(Failure.OUTCOME_UNKNOWN, failure(after(DEADLINE, write)));
    Await.until("hints", () -> hints.pending().equals(Map.of("b", 1L, "c", 1L)));
  }

  @Test
  void aReadMergesAndRepairs() {
    a.with(KEY, row(1, "old"));
    b.with(KEY, row(2, "new"));
    ReadResult read = Await.result(read(2, SessionFloor.NONE).toCompletableFuture());
    assertEquals(Optional.of(row(2, "new")), read.row());
    Await.until("a is repaired", () -> a.held(KEY).equals(Optional.of(row(2, "new"))));
  }

  @Test
  void aReadIsHedgedIfAReplicaDoesNotRespond() {
    a.mute(true);
    c.with(KEY, row(1, "v"));
    ReadResult read = Await.result(after(HEDGE_AFTER, read(2, SessionFloor.NONE)));
    assertEquals(Set.of("b", "c"), read.answered());
    assertEquals(Optional.of(row(1, "v")), read.row());
  }

  @Test
  void aReadWithoutAQuorumIsUnavailable() {
    b.outOfReach(true);
    c.mute(true);
    assertEquals(Failure.UNAVAILABLE, failure(after(DEADLINE, read(2, SessionFloor.NONE))));
  }

  private CompletionStage<Map<String, RowPage>> page(int needed) {
    PageRequest request =
        new PageRequest(
            KEY.keyspaceIncarnation(),
            List.of(KEY.slice()),
            ByteString.EMPTY,
            ByteString.EMPTY,
            ByteString.EMPTY,
            ScanOrder.FORWARD,
            10,
            1 << 20,
            false);
    List<QuorumRule> needs = List.of(QuorumRule.of(NODES, needed));
    return quorum.pages(request, needs, ticker.nanos() + DEADLINE.toNanos());
  }

  @Test
  void aPageSkipsUnresponsiveAndFailingReplicas() {
    a.mute(true);
    c.with(KEY, row(1, "v"));
    Map<String, RowPage> pages = Await.result(after(HEDGE_AFTER, page(2)));
    assertEquals(Set.of("b", "c"), pages.keySet());
    assertEquals(1, pages.values().stream().mapToInt(page -> page.rows().size()).sum());
    a.mute(false).failing(true);
    assertEquals(Set.of("b", "c"), Await.result(page(2).toCompletableFuture()).keySet());
    b.outOfReach(true);
    assertEquals(Set.of("c"), Await.result(page(1).toCompletableFuture()).keySet());
  }

  @Test
  void pagesAreNotHedgedWhileAllReplicasQueueThem() {
    Await.result(page(3));
    pageTime = Duration.ofMillis(400);
    for (int i = 0; i < 20; i++) {
      Await.result(page(3));
      Await.result(read(3, SessionFloor.NONE));
    }
    pageTime = Duration.ZERO;
    replicas.values().forEach(replica -> replica.mute(true));

    var unused = page(1);
    Duration wait = Duration.ofSeconds(1);
    // This read's deadline proves that a sweep has seen the page.
    var read =
        quorum.read(
            KEY,
            QuorumRule.of(List.of("a"), 1),
            QuorumRule.majority(List.of("a")),
            SessionFloor.NONE,
            ticker.nanos() + wait.toNanos());
    assertEquals(Failure.UNAVAILABLE, failure(after(wait, read)));

    assertEquals(0, b.unanswered() + c.unanswered());
  }

  @Test
  void aPageWithoutAQuorumIsUnavailable() {
    a.failing(true);
    assertEquals(Failure.UNAVAILABLE, failure(page(3)));
    b.mute(true);
    assertEquals(Failure.UNAVAILABLE, failure(after(DEADLINE, page(2))));
  }

  @Test
  void aCorruptRowFailsAPageOnlyIfItsReplicaIsNeeded() {
    a.store.write(new RowStore.Batch().put(KEY.toBytes(), new byte[20]));
    assertEquals(Failure.CORRUPT_ROW, failure(page(3)));
    assertEquals(Set.of("b", "c"), Await.result(page(2).toCompletableFuture()).keySet());
  }

  @Test
  void aSessionFindsItsRowOnTheOnlyReplicaThatHasIt() {
    c.with(KEY, row(5, "mine"));
    var floor =
        new SessionFloor(Optional.of(new Stamp(new HybridTime(5), 0, 0, 0)), Optional.empty());
    ReadResult read = Await.result(read(1, floor).toCompletableFuture());
    assertEquals(Optional.of(row(5, "mine")), read.row());
    c.outOfReach(true);
    var more =
        new SessionFloor(Optional.of(new Stamp(new HybridTime(6), 0, 0, 0)), Optional.empty());
    assertEquals(Failure.NOT_CAUGHT_UP, failure(read(1, more)));
  }

  @Test
  void antiEntropyRepairsBothReplicas() throws Exception {
    for (int i = 0; i < 2500; i++) {
      ReplicaKey key = new ReplicaKey(2, 7, ByteString.copyFromUtf8("k%05d".formatted(i)));
      a.writer().store(key.toBytes(), row(i % 3, "a"), Duration.ZERO);
      if (i % 5 != 0) {
        Await.result(
            b.writer().store(key.toBytes(), row(i % 2, "a"), Duration.ZERO).toCompletableFuture());
      }
    }
    Await.result(
        a.writer().store(KEY.toBytes(), row(9, "only a"), Duration.ZERO).toCompletableFuture());
    var comparison = new SliceComparison(a, b, PeerTimeout.of(Duration.ofSeconds(10)));
    assertTrue(comparison.compare(2, 7) > 0);
    assertEquals(
        Await.result(a.sum(2, 7).toCompletableFuture()),
        Await.result(b.sum(2, 7).toCompletableFuture()));
    assertEquals(0, comparison.compare(2, 7));
    assertEquals(Optional.of(row(9, "only a")), b.held(KEY));
  }

  @Test
  void anEmptyReplicaReceivesAllRowsIncludingTombstones() throws Exception {
    for (int i = 0; i < 2500; i++) {
      ReplicaKey key = new ReplicaKey(2, 7, ByteString.copyFromUtf8("k%05d".formatted(i)));
      Row stored = i % 5 == 0 ? Row.tombstone(row(i, "a").version()) : row(i, "a".repeat(500));
      Await.result(b.writer().store(key.toBytes(), stored, Duration.ZERO).toCompletableFuture());
    }
    var comparison = new SliceComparison(a, b, PeerTimeout.of(Duration.ofSeconds(10)));
    assertEquals(2500, comparison.compare(2, 7));
    assertEquals(
        Await.result(a.sum(2, 7).toCompletableFuture()),
        Await.result(b.sum(2, 7).toCompletableFuture()));
  }

  @Test
  void aReplicaInTwoQuorumsGetsTheRowOnceAndCountsInBoth() {
    c.mute(true);
    SliceQuorums joint = quorum.storingOnce();
    long end = ticker.nanos() + Duration.ofMinutes(1).toNanos();

    var present = joint.write(KEY, row(1, "v"), QuorumRule.of(List.of("a", "c"), 1), end);
    var next = joint.write(KEY, row(1, "v"), QuorumRule.of(NODES, 2), end);

    assertEquals(Set.of("a"), Await.result(present.toCompletableFuture()).stored());
    assertEquals(Set.of("a", "b"), Await.result(next.toCompletableFuture()).stored());
    assertEquals(1, c.unanswered());
  }

  @Test
  void anUnresponsiveReplicaDoesNotPinTheRowOfAFinishedRead() {
    replicas.values().forEach(replica -> replica.with(KEY, row(1, "v".repeat(100_000))));
    b.mute(true);

    var returned =
        new WeakReference<>(
            Await.result(after(HEDGE_AFTER, read(2, SessionFloor.NONE))).row().orElseThrow());
    nanos.addAndGet(2 * DEADLINE.toNanos());

    Await.until(
        "the row is collected",
        () -> {
          System.gc();
          return returned.get() == null;
        });
  }

  @Test
  void aReadWhoseRowDoesNotFitItsBudgetIsRefused() {
    a.with(KEY, row(1, "v"));

    assertEquals(
        Failure.OVERLOADED,
        failure(
            quorum
                .charging(bytes -> false)
                .read(
                    KEY,
                    QuorumRule.of(NODES, 2),
                    QuorumRule.majority(NODES),
                    SessionFloor.NONE,
                    DEADLINE.toNanos())));
  }
}
