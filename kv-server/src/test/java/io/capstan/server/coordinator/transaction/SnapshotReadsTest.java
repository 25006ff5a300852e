package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.add;
import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.delete;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.header;
import static io.capstan.server.coordinator.transaction.FaultyNode.in;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.testing.Await;
import io.capstan.v1.BatchGetRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Put;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanRequest;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Snapshot reads on three shards, with writes placed between their messages. */
class SnapshotReadsTest extends FaultyNodeFixture {
  private static final AtomicInteger TESTS = new AtomicInteger();

  private final String prefix = "t" + TESTS.incrementAndGet() + "/";
  private final ExecutorService network = Executors.newSingleThreadExecutor();
  private final AtomicInteger pauses = new AtomicInteger();

  private ByteString a;
  private ByteString b;
  private ByteString c;

  @BeforeEach
  void chooseKeys() {
    a = node.keyIn(0, prefix + "a");
    b = node.keyIn(1, prefix + "b");
    c = node.keyIn(2, prefix + "c");
  }

  @AfterEach
  void stopNetwork() {
    network.shutdown();
  }

  /**
   * The view of the first shard opens between the others, and both others change in their windows.
   */
  @Test
  void aSnapshotNeverHasAWriteWithoutOneThatWasAcknowledgedBeforeIt() {
    afterEachReadView(() -> List.of(a, b, c).forEach(key -> node.transact(add(key, 1))));

    assertEquals(1, Set.copyOf(values(get(a), get(b), get(c))).size());
    assertEquals(1, Set.copyOf(values(page(range(), false))).size());
    assertTrue(pauses.get() > 0);
  }

  /** The example in the comment of {@code SnapshotPoint}. */
  @Test
  void aShardWhoseRowChangedInItsWindowBecomesThePivot() {
    node.transact(put(a, "0"));
    node.transact(put(b, "0"));
    List<Integer> pivots = setBeforeFirstPivot(b, a);

    assertEquals(List.of("1", "1"), values(get(a), get(b)));
    assertEquals(List.of(0, 1), pivots);
  }

  /** The variant of the example in the comment of {@code SnapshotPoint}. */
  @Test
  void aChangeOfAnotherRowInAWindowNeedsNoSecondAttempt() {
    node.transact(put(a, "0"));
    node.transact(put(b, "0"));
    List<Integer> pivots = setBeforeFirstPivot(node.keyIn(1), a);

    assertEquals(List.of("1", "0"), values(get(a), get(b)));
    assertEquals(List.of(0), pivots);
  }

  @Test
  void oneBusyShardAndWritesOfOtherRowsNeedNoPause() {
    afterEachReadView(() ->
        List.of(c, node.keyIn(0), node.keyIn(1)).forEach(key -> node.transact(put(key, "v"))));

    assertEquals(List.of("", "", "v"), values(get(a), get(b), get(c)));
    assertEquals(List.of("v"), values(page(range(), false)));
    assertEquals(0, pauses.get());
  }

  /** A confirmation takes a wide-area round trip, in which busy rows always change. */
  @Test
  void writesDuringLeadershipConfirmationsNeedNoSecondPoint() {
    assertEquals(List.of("", "", ""), values(get(a), get(b), get(c)));
    Runnable writes = () -> List.of(a, b, c).forEach(key -> node.transact(put(key, "later")));

    assertEquals(List.of("", "", ""), readDuring(writes, get(a), get(b), get(c)));
  }

  /** The write stands for a predecessor's entry, which the first confirmation waits for. */
  @Test
  void aNewLeaderOpensAViewOnlyAfterAConfirmationInItsTerm() {
    assertEquals(List.of(""), values(get(a)));
    node.readPoints = at -> inTerm(at, at.term() + 1);

    var read = readDuring(() -> node.transact(put(a, "inherited")), get(a));

    assertEquals(List.of("inherited"), read);
  }

  @Test
  void aPivotThatLosesItsTermOpensAnotherView() {
    afterEachReadView(() -> {
      node.transact(put(a, "of the next term"));
      node.readPoints = at -> inTerm(at, at.term() + 1);
    });

    TransactResult read = node.transact(header().setNoForwarding(true), get(a)).getResult();
    assertEquals("of the next term", read.getResults(0).getRow().getValue().toStringUtf8());
  }

  @Test
  void aRowThatKeepsMovingIsFoundOnce() {
    List<ByteString> places = new ArrayList<>(List.of(a, b));
    node.transact(put(a, "token"));
    afterEachReadView(() -> {
      node.transact(delete(places.get(0)), put(places.get(1), "token"));
      Collections.reverse(places);
    });

    assertEquals("token", String.join("", values(get(a), get(b))));
    assertEquals(List.of("token"), values(page(range(), false)));
  }

  @Test
  void committedIntentsAreReadWithoutWaitingEvenIfThePrimaryIsNotRead() {
    node.transact(put(c, "deleted"));
    node.dropped = TransactionCommand::hasResolve;
    ByteString version =
        node.transact(put(a, "1"), put(b, "2"), delete(c)).getResults(0).getVersion();

    assertEquals(List.of("2", ""), values(get(b), get(c)));
    assertEquals(version, node.transact(get(b)).getResults(0).getVersion());
    assertEquals(List.of("2", "1"), values(page(range(), true)));
    assertEquals(
        List.of("1", "2"), values(at(hold(60_000), scan(range(), false)).getResults(0).getPage()));
  }

  @Test
  void aTransactionThatCommitsAfterItsPrimarysViewOpensPrecedesALaterWrite() {
    CompletableFuture<Boolean> prepared = new CompletableFuture<>();
    CompletableFuture<Boolean> mayDecide = new CompletableFuture<>();
    node.dropped = TransactionCommand::hasResolve;
    node.calls =
        own ->
            (shard, command, deadline) ->
                own.call(shard, command, deadline)
                    .whenComplete((vote, failure) -> prepared.complete(true))
                    .thenCombine(mayDecide, (vote, allowed) -> vote);
    var commit =
        CompletableFuture.runAsync(
            () -> node.transact(put(node.keyIn(2), "unread"), put(b, "first")), network);
    Await.result(prepared);
    node.calls =
        own ->
            (shard, command, deadline) ->
                command.getSnapshot().getOpen().getPivot() && mayDecide.complete(true)
                    ? commit
                        .thenRunAsync(() -> node.transact(put(a, "second")), network)
                        .thenCompose(done -> own.call(shard, command, deadline))
                    : own.call(shard, command, deadline);

    assertEquals(List.of("second", "first", ""), values(get(a), get(b), get(c)));
  }

  @Test
  void uncommittedIntentsAreIgnored() {
    node.dropped = command -> command.hasDecide() || command.hasResolve();
    assertRefused(Failure.DISK_FULL, "dropped", () -> node.transact(put(a, "1"), put(b, "2")));

    assertEquals(List.of(), values(page(range(), false)));
  }

  @Test
  void readsOfOneShardPassIntentsToo() {
    ByteString undecided = node.keyIn(1, prefix + "u");
    node.transact(put(undecided, "old"));
    node.dropped = TransactionCommand::hasResolve;
    node.transact(put(a, "1"), put(b, "2"));
    node.dropped = command -> command.hasDecide() || command.hasResolve();
    assertRefused(
        Failure.DISK_FULL,
        "dropped",
        () -> node.transact(put(a, "never"), put(undecided, "never")));

    var strong = header().setLevel(Level.LEVEL_STRONG).setNoForwarding(true);
    var scan = ScanRequest.newBuilder().setHeader(strong).setScan(range().setShard(1));
    assertEquals(List.of("2", "old"), values(node.data.scan(scan.build()).getResult()));
    assertEquals(List.of("old", "2"), values(node.data.reverseScan(scan.build()).getResult()));
    scan.getScanBuilder().setLimit(1);
    assertEquals(undecided, node.data.scan(scan.build()).getResult().getNext());
    var gets = BatchGetRequest.newBuilder().setHeader(strong);
    gets.getBatchGetBuilder().addKeys(undecided).addKeys(b).addKeys(b);
    assertEquals(
        List.of("old", "2", "2"),
        node.data.batchGet(gets.build()).getResult().getResultsList().stream()
            .map(row -> row.getValue().toStringUtf8())
            .toList());
  }

  /** The successor may have committed the entry while it is paused. */
  @Test
  void aFormerLeaderRevealsNoEntryOfItsSuccessor() {
    node.transact(put(a, "of the later term"));
    node.readPoints = at -> inTerm(at, at.term() - 1);

    var once = header().setLevel(Level.LEVEL_STRONG).setNoForwarding(true);
    assertRefused(Failure.UNAVAILABLE, "has changed", () -> node.read(once, a));
    assertRefused(Failure.UNAVAILABLE, "has changed", () -> node.transact(once, get(a)));
    assertEquals(List.of(), node.readWithoutSnapshots(a), "a refused read has no rows");
    assertTrue(node.read(once.setLevel(Level.LEVEL_SESSION), a).getResult().getFound());
  }

  @Test
  void aWriterContinuesIfThePausingReaderStalls() {
    afterEachReadView(() -> List.of(a, b, c).forEach(key -> node.transact(add(key, 1))));
    UnaryOperator<ShardCalls> busy = node.calls;
    AtomicBoolean stalled = new AtomicBoolean();
    node.calls =
        own ->
            busy.apply((shard, command, deadline) -> {
              if (command.getSnapshot().getOpen().getPauseMillis() > 0
                  && shard == 1
                  && !stalled.getAndSet(true)) {
                List.of(a, b, c).forEach(key -> node.transact(add(key, 1)));
              }
              return own.call(shard, command, deadline);
            });

    assertEquals(1, Set.copyOf(values(get(a), get(b), get(c))).size());
    assertTrue(stalled.get());
  }

  @Test
  void pagesAreFullInBothOrdersIfEachShardHasARunOfKeys() {
    List<String> keys =
        IntStream.range(0, 120)
            .mapToObj(i -> node.keyIn(i / 40, prefix + (100 + i) + "-").toStringUtf8())
            .toList();
    node.transact(keys.stream().map(key -> put(Commands.text(key), key)).toArray(Step[]::new));

    ScanResult first = page(range().setLimit(50), false);
    assertEquals(keys.subList(0, 50), values(first));
    assertEquals(keys.subList(50, 120), values(page(range().setStart(first.getNext()), false)));
    ScanResult last = page(range().setLimit(50), true);
    assertEquals(keys.subList(70, 120), values(last).stream().sorted().toList());
    assertEquals(keys.get(69), values(page(range().setEnd(last.getNext()), true)).get(0));
    assertEquals(ByteString.EMPTY, page(range().setLimit(120), false).getNext());
  }

  @Test
  void aPageOfLargeValuesEndsEarly() {
    String large = "v".repeat(1 << 20);
    node.transact(put(a, large), put(b, large), put(c, large));

    assertEquals(b, page(range(), false).getNext());
    assertEquals(List.of("", "", ""), values(page(range().setKeysOnly(true), false)));
  }

  @Test
  void aRangeCheckFindsAPhantom() {
    var check = RangeCheck.newBuilder().setPrefix(Commands.text(prefix));
    check
        .addRowsBuilder()
        .setKey(a)
        .setVersion(node.transact(put(a, "1")).getResults(0).getVersion());
    Step step = Step.newBuilder().setCheckRange(check).build();
    assertTrue(node.transact(get(a), step).getApplied());

    node.transact(put(c, "phantom"));
    assertEquals(TransactResult.newBuilder().setFailedStep(1).build(), node.transact(get(a), step));
  }

  @Test
  void expiredRowsOfIdleShardsAreAbsent() {
    node.transact(
        Stream.of(a, b)
            .map(key ->
                Step.newBuilder().setPut(Put.newBuilder().setKey(key).setTtlMillis(100)).build())
            .toArray(Step[]::new));
    long expiry = System.currentTimeMillis() + 100;
    Await.until("the rows are due", () -> System.currentTimeMillis() > expiry);

    assertEquals(0, page(range(), false).getRowsCount());
  }

  @Test
  void aHeldSnapshotKeepsItsRowsUntilItIsReleased() {
    node.transact(put(a, "1"), put(b, "2"));
    ByteString snapshot = hold(60_000);
    node.transact(put(a, "changed"), delete(b), put(c, "new"));

    assertEquals(
        List.of("1", "2"), values(at(snapshot, scan(range(), false)).getResults(0).getPage()));
    send(Transact.newBuilder().addSteps(get(a)).setSnapshot(snapshot).setRelease(true));
    assertRefused(Failure.SNAPSHOT_EXPIRED, "start the read again", () -> at(snapshot, get(b)));
  }

  @Test
  void aSnapshotOfSomeShardsNeedsNoOthers() {
    node.awaitFinished(); // an intent needs its primary
    node.transact(put(b, "1"));
    node.calls =
        own ->
            (shard, command, deadline) ->
                shard == 1
                    ? own.call(shard, command, deadline)
                    : CompletableFuture.failedFuture(new AssertionError(shard));
    ByteString snapshot =
        send(Transact.newBuilder().addSteps(get(b)).setHoldMillis(60_000).setHoldStepsOnly(true))
            .getSnapshot();
    node.transact(delete(b));

    assertTrue(at(snapshot, get(b)).getResults(0).getRow().getFound());
    assertRefused(Failure.INVALID_ARGUMENT, "outside the shards", () -> at(snapshot, get(a)));
  }

  @Test
  void misuseOfHeldSnapshotsIsRefused() {
    ByteString snapshot = hold(60_000);
    node.admin.createKeyspace(
        CreateKeyspaceRequest.newBuilder().setName("later").setMode(Mode.MODE_STRONG).build());

    assertRefused(
        Failure.INVALID_ARGUMENT,
        "not taken of keyspace 'later'",
        () -> at(snapshot, get(a), in("later", get(a))));
    assertRefused(Failure.INVALID_ARGUMENT, "with writes", () -> at(snapshot, put(a, "v")));
    assertRefused(
        Failure.INVALID_ARGUMENT, "malformed", () -> at(snapshot.substring(0, 9), get(a)));
    assertRefused(Failure.LIMIT_EXCEEDED, "24 hours", () -> hold(-1));
  }

  /** Sets keys to 1, in order, just before the first pivot opens. Returns a view of the pivots. */
  private List<Integer> setBeforeFirstPivot(ByteString... keys) {
    List<Integer> pivots = new CopyOnWriteArrayList<>();
    Runnable writes = () -> List.of(keys).forEach(key -> node.transact(put(key, "1")));
    node.calls =
        own ->
            (shard, command, deadline) ->
                command.getSnapshot().getOpen().getPivot()
                        && pivots.add(shard)
                        && pivots.size() == 1
                    ? CompletableFuture.runAsync(writes, network)
                        .thenCompose(done -> own.call(shard, command, deadline))
                    : own.call(shard, command, deadline);
    return pivots;
  }

  /** Opens views one at a time, and writes after each one that does not pause its shard. */
  private void afterEachReadView(Runnable writes) {
    node.calls =
        own ->
            (shard, command, deadline) ->
                !command.getSnapshot().hasOpen()
                    ? own.call(shard, command, deadline)
                    : CompletableFuture.supplyAsync(
                        () -> {
                          WriteOutcome readView =
                              own.call(shard, command, deadline).toCompletableFuture().join();
                          if (command.getSnapshot().getOpen().getPauseMillis() > 0) {
                            pauses.incrementAndGet();
                          } else {
                            writes.run();
                          }
                          return readView;
                        },
                        network);
  }

  /** Reads one key per shard, and writes while each shard and the receipt await a confirmation. */
  private List<String> readDuring(Runnable writes, Step... gets) {
    AtomicInteger waiting = new AtomicInteger();
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    node.beforeConfirmation =
        () -> {
          waiting.incrementAndGet();
          return written;
        };
    var read = CompletableFuture.supplyAsync(() -> values(gets), network);
    Await.until("all confirmations have begun", () -> read.isDone() || waiting.get() > gets.length);
    writes.run();
    written.complete(true);
    return Await.result(read);
  }

  private static ReadPoint inTerm(ReadPoint at, long term) {
    return new ReadPoint(
        at.index(), term, true, at.replicas(), at.path(), at.stalenessBoundMillis(), 0);
  }

  private ByteString hold(int millis) {
    return send(Transact.newBuilder().addSteps(get(a)).setHoldMillis(millis)).getSnapshot();
  }

  private static TransactResult at(ByteString snapshot, Step... steps) {
    return send(Transact.newBuilder().addAllSteps(List.of(steps)).setSnapshot(snapshot));
  }

  private static TransactResult send(Transact.Builder transact) {
    return node.data
        .transact(TransactRequest.newBuilder().setHeader(header()).setTransact(transact).build())
        .getResult();
  }

  private Scan.Builder range() {
    return Scan.newBuilder().setPrefix(Commands.text(prefix));
  }

  private static Step scan(Scan.Builder range, boolean reverse) {
    return Step.newBuilder()
        .setScan(RangeRead.newBuilder().setScan(range).setReverse(reverse))
        .build();
  }

  private static ScanResult page(Scan.Builder range, boolean reverse) {
    return node.transact(scan(range, reverse)).getResults(0).getPage();
  }

  private static List<String> values(ScanResult page) {
    return page.getRowsList().stream().map(row -> row.getValue().toStringUtf8()).toList();
  }

  private static List<String> values(Step... gets) {
    return node.transact(gets).getResultsList().stream()
        .map(step -> step.getRow().getValue().toStringUtf8())
        .toList();
  }
}
