package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.delete;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.server.testing.Await;
import io.capstan.v1.BoundedIncrement;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.IndexValue;
import io.capstan.v1.Level;
import io.capstan.v1.ListIndexesRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.QueryRequest;
import io.capstan.v1.Receipt;
import io.capstan.v1.ScanResponse;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Queries of an index on three shards, with writes and intents placed between their messages. */
class IndexQueriesTest extends FaultyNodeFixture {
  private static final AtomicInteger TESTS = new AtomicInteger();
  private static final Level STRONG = Level.LEVEL_STRONG;

  private final String keyspace = "indexed" + TESTS.incrementAndGet();
  private final ExecutorService network = Executors.newSingleThreadExecutor();
  private final AtomicInteger opened = new AtomicInteger();
  private ByteString a;
  private ByteString b;
  private ByteString c;

  @BeforeEach
  void createKeyspace() {
    create(
        keyspace, CreateKeyspaceRequest.newBuilder().setMode(Mode.MODE_STRONG).setHashTags(true));
    createIndex("by-n", "/n");
    a = node.keyIn(0, "a");
    b = node.keyIn(1, "b");
    c = node.keyIn(2, "c");
  }

  @AfterEach
  void stopNetwork() {
    network.shutdown();
  }

  @ParameterizedTest
  @EnumSource(names = {"LEVEL_STRONG", "LEVEL_SESSION", "LEVEL_BOUNDED", "LEVEL_EVENTUAL"})
  void pagesAreFullAndSortedInBothOrdersAndTheLastHasNoCursor(Level level) {
    // Each shard has a run of values, and the keys are in the opposite order.
    List<ByteString> keys =
        IntStream.range(0, 120).mapToObj(i -> node.keyIn(i / 40, (999 - i) + "-")).toList();
    write(IntStream.range(0, 120).mapToObj(i -> row(keys.get(i), i)).toArray(Step[]::new));
    write(put(a, "not JSON"));
    node.awaitFinished();

    for (int limit : List.of(1, 40, 60)) {
      assertEquals(keys, readAll(level, all().setLimit(limit)));
      List<ByteString> descending = readAll(level, all().setLimit(limit).setReverse(true));
      Collections.reverse(descending);
      assertEquals(keys, descending);
    }
    assertEquals(keys.subList(35, 85), keys(page(level, between(35, 85))));
    ScanResult page = page(level, all());
    var middle =
        all().setAfter(page.getRows(9).getPosition()).setUntil(page.getRows(99).getPosition());
    assertEquals(keys.subList(10, 100), keys(page(level, middle)));
  }

  @ParameterizedTest
  @EnumSource(names = {"LEVEL_STRONG", "LEVEL_SESSION"})
  void aRowWithSeveralMatchesIsInOnePage(Level level) {
    write(put(a, "{\"n\":[1,4]}"), put(b, "{\"n\":[2,3]}"), put(c, "{\"n\":[0,5]}"));
    node.awaitFinished();

    assertEquals(List.of(c, a, b), pageByPage(level, all()));
    assertEquals(List.of(b, a, c), pageByPage(level, between(2, 9)));
    assertEquals(List.of(a, b, c), pageByPage(level, between(0, 5).setReverse(true)));
  }

  @ParameterizedTest
  @EnumSource(names = {"LEVEL_STRONG", "LEVEL_SESSION"})
  void aPageOfLargeValuesEndsEarly(Level level) {
    String padding = " ".repeat((1 << 20) - 7);
    write(
        put(a, padding + "{\"n\":3}"),
        put(b, padding + "{\"n\":2}"),
        put(c, padding + "{\"n\":1}"));
    node.awaitFinished();

    assertEquals(List.of(c), keys(page(level, all())));
    assertEquals(List.of(c, b, a), pageByPage(level, all()));
    ScanResult withoutValues = page(level, all().setKeysOnly(true));
    assertEquals(List.of(c, b, a), keys(withoutValues));
    assertEquals(ByteString.EMPTY, withoutValues.getRows(0).getValue());
  }

  @ParameterizedTest
  @EnumSource(names = {"LEVEL_STRONG", "LEVEL_SESSION"})
  void expiredRowsOfIdleShardsAreAbsent(Level level) {
    Step.Builder expiring = row(b, 1).toBuilder();
    expiring.getPutBuilder().setTtlMillis(100);
    write(row(a, 2));
    write(expiring.build());
    long expiry = System.currentTimeMillis() + 100;
    Await.until("the row is due", () -> System.currentTimeMillis() > expiry);

    assertEquals(List.of(a), keys(page(level, all())));
  }

  @Test
  void aQueryWithinATagReadsOneShardWithoutASnapshot() {
    write(
        row(text("{ann}1"), 2),
        row(text("x{ann}"), 1),
        row(text("{anna}"), 1),
        row(text("ann"), 1));
    node.awaitFinished();
    afterEachReadView(() -> {});

    assertEquals(
        List.of(text("x{ann}"), text("{ann}1")), keys(page(STRONG, all().setTag(text("ann")))));
    assertEquals(0, opened.get());
  }

  @Test
  void committedIntentsMoveRowsIntoAndOutOfTheRange() {
    ByteString deleted = node.keyIn(1);
    write(row(a, 1), row(b, 50), row(c, 2), row(deleted, 3));
    node.awaitFinished();
    node.dropped = TransactionCommand::hasResolve;
    Step.Builder keeping = row(b, 0).toBuilder();
    keeping.getPutBuilder().setKeepExpiry(true);
    write(row(a, 7), keeping.build(), row(c, 50), delete(deleted));

    assertEquals(List.of(b, a), keys(page(STRONG, between(0, 10))));
    assertEquals(List.of(a, b), pageByPage(STRONG, between(0, 10).setReverse(true)));
    assertEquals("{\"n\":0}", page(STRONG, between(0, 10)).getRows(0).getValue().toStringUtf8());
    ScanResponse held =
        node.data.query(request(STRONG, between(0, 10)).setHoldMillis(60_000).build());
    assertEquals(List.of(b, a), keys(held.getResult()));
  }

  @Test
  void aFullPageEndsAtItsLastRowAndNotAtAReplacedEntry() {
    write(row(b, 3), row(node.keyIn(1), 9));
    node.awaitFinished();
    node.dropped = TransactionCommand::hasResolve;
    write(row(a, 50), row(b, 1));

    ScanResult first = page(STRONG, between(0, 10).setLimit(1));

    assertEquals(List.of(b), keys(first));
    assertEquals(first.getRows(0).getPosition(), first.getNext());
  }

  @Test
  void aQueryWithinATagSeesOnlyThatTagsCommittedIntents() {
    node.dropped = TransactionCommand::hasResolve;
    // The primary writes its own rows with the decision, so it must be another shard.
    int tagged = Shards.shardOfSlice(Token.sliceOf(text("ann").toByteArray()), 3);
    write(
        row(node.keyIn((tagged + 1) % 3), 1),
        row(node.keyIn(tagged), 1),
        row(text("{ann}1"), 1),
        row(text("ann"), 1));

    assertEquals(List.of(text("{ann}1")), keys(page(STRONG, all().setTag(text("ann")))));
  }

  @Test
  void aCommittedAdditionMovesItsRow() {
    createIndex("by-sum", "");
    write(put(a, "5"), put(b, "1"));
    node.awaitFinished();
    node.dropped = TransactionCommand::hasResolve;
    var increment = BoundedIncrement.newBuilder().setMax(100);
    increment.getIncrementBuilder().setKey(b).setDelta(10);
    write(put(c, "7"), Step.newBuilder().setBoundedIncrement(increment).build());

    assertEquals(List.of(a, c, b), keys(page(STRONG, between(2, 20).setIndex("by-sum"))));
  }

  @Test
  void uncommittedIntentsAreIgnoredAndDelayNoQueryWithoutAFloor() {
    write(row(b, 1));
    node.dropped = command -> command.hasDecide() || command.hasResolve();
    assertRefused(Failure.DISK_FULL, "dropped", () -> write(row(a, 1), delete(b), row(c, 1)));

    for (Level level : List.of(STRONG, Level.LEVEL_SESSION, Level.LEVEL_EVENTUAL)) {
      assertEquals(List.of(b), keys(page(level, all())));
    }
  }

  @Test
  void aSessionWaitsForTheIntentsOfItsTransaction() {
    node.dropped = TransactionCommand::hasResolve;
    ByteString session = write(row(a, 1), row(b, 2), row(c, 3)).getHeader().getSession();
    var request = request(Level.LEVEL_SESSION, all());
    request.getHeaderBuilder().setSession(session);
    double waits = node.metric("lock_waits_total");

    var page = CompletableFuture.supplyAsync(() -> node.data.query(request.build()), network);
    Await.until("the query waits", () -> page.isDone() || node.metric("lock_waits_total") > waits);
    node.dropped = command -> false;

    assertEquals(List.of(a, b, c), keys(Await.result(page).getResult()));
  }

  @Test
  void aMatchThatKeepsMovingBetweenShardsIsFoundOnce() {
    List<ByteString> places = new ArrayList<>(List.of(a, b, c));
    write(row(a, 1), row(b, 50), row(c, 50));
    afterEachReadView(() -> {
      write(row(places.get(0), 50), row(places.get(1), 1));
      Collections.rotate(places, -1);
    });

    for (int i = 0; i < 3; i++) {
      assertEquals(1, page(STRONG, between(0, 10)).getRowsCount());
    }
  }

  /** Shard 1 opens its view first, and gets its row before the pivot does. */
  @Test
  void aRowThatEntersTheRangeInAWindowPrecedesALaterWrite() {
    beforeFirstPivot(() -> List.of(b, a).forEach(key -> write(row(key, 1))));

    assertEquals(List.of(a, b), keys(page(STRONG, all())));
  }

  @Test
  void anIntentThatEntersTheRangeInAWindowIsNotMissed() {
    node.dropped = TransactionCommand::hasResolve;
    beforeFirstPivot(() -> write(row(a, 1), row(b, 2)));

    assertEquals(List.of(a, b), keys(page(STRONG, all())));
  }

  @Test
  void writesAndTransactionsOutsideTheRangeNeedNoSecondSnapshot() {
    write(row(a, 1), row(b, 2), row(c, 3));
    node.awaitFinished();
    afterEachReadView(() -> {
      write(row(node.keyIn(0), 50), row(node.keyIn(1), 50), row(node.keyIn(2), 50));
      IntStream.range(0, 3).forEach(shard -> write(row(node.keyIn(shard), 60)));
    });

    assertEquals(List.of(a, b, c), keys(page(STRONG, between(0, 10))));
    assertEquals(3, opened.get());
  }

  @Test
  void aHeldSnapshotKeepsItsPagesAndEndsWithTheLast() {
    write(row(a, 1), row(b, 2));
    var request = request(STRONG, all().setLimit(1)).setHoldMillis(60_000).setReleaseAtEnd(true);
    ScanResponse first = node.data.query(request.build());
    write(row(a, 3), delete(b));

    request
        .setSnapshot(first.getSnapshot())
        .getQueryBuilder()
        .setAfter(first.getResult().getNext());
    ScanResult second = node.data.query(request.build()).getResult();

    assertEquals(List.of(b), keys(second));
    assertEquals(ByteString.EMPTY, second.getNext());
    Await.until("the snapshot is released", () -> isRefused(request.build()));
  }

  @Test
  void aSnapshotFromBeforeAnIndexSaysSoAndOutlivesADrop() {
    Transact.Builder hold = Transact.newBuilder().addSteps(query(all())).setHoldMillis(60_000);
    ByteString snapshot = send(hold).getResult().getSnapshot();
    createIndex("later", "/m");
    var request = request(STRONG, all().setIndex("later")).setSnapshot(snapshot).build();
    assertRefused(Failure.INDEX_BUILDING, "take a new snapshot", () -> node.data.query(request));

    node.admin.dropIndex(
        DropIndexRequest.newBuilder().setKeyspace(keyspace).setName("by-n").build());
    assertTrue(
        send(hold.clearHoldMillis().setSnapshot(snapshot).setRelease(true))
            .getResult()
            .getApplied());
  }

  @Test
  void aReceiptAndTheMetricsNameTheQuery() {
    var request = request(Level.LEVEL_EVENTUAL, all());
    request.getHeaderBuilder().setWantReceipt(true);
    Receipt receipt = node.data.query(request.build()).getHeader().getReceipt();

    assertEquals(Level.LEVEL_EVENTUAL, receipt.getLevelGiven());
    assertTrue(node.metrics().contains("operation=\"query\""));
  }

  @ParameterizedTest
  @EnumSource(names = {"LEVEL_STRONG", "LEVEL_SESSION"})
  void aQueryThatDoesNotFitItsIndexIsRefused(Level level) {
    assertRefused(
        Failure.INDEX_UNKNOWN, "its indexes are by-n", () -> page(level, all().setIndex("by-m")));
    assertRefused(
        Failure.INVALID_ARGUMENT, "1 field", () -> page(level, between(1, 2).addEqual(number(1))));
    assertRefused(
        Failure.INVALID_ARGUMENT, "cursor", () -> page(level, all().setAfter(text("guess"))));
    assertRefused(Failure.INVALID_ARGUMENT, "braces", () -> page(level, all().setTag(text("{a}"))));
    assertRefused(Failure.LIMIT_EXCEEDED, "rows", () -> page(level, all().setLimit(1001)));

    var request = request(level, all().setTag(text("ann")));
    request.getHeaderBuilder().setKeyspace("eventual");
    assertRefused(
        Failure.OPERATION_UNSUPPORTED, "indexes need", () -> node.data.query(request.build()));
    String untagged = keyspace + "-untagged";
    create(untagged, CreateKeyspaceRequest.newBuilder().setMode(Mode.MODE_STRONG));
    node.admin.createIndex(
        CreateIndexRequest.newBuilder()
            .setKeyspace(untagged)
            .setName("by-n")
            .addFields("/n")
            .build());
    request.getHeaderBuilder().setKeyspace(untagged);
    assertRefused(Failure.INVALID_ARGUMENT, "no hash tags", () -> node.data.query(request.build()));
  }

  @Test
  void aTransactionQueriesOnlyIfItNeitherWritesNorReserves() {
    write(row(a, 1));
    var read = write(get(b), query(all())).getResult();
    assertEquals(List.of(a), keys(read.getResults(1).getPage()));

    assertRefused(
        Failure.OPERATION_UNSUPPORTED, "cannot query", () -> write(row(b, 1), query(all())));
    Transact.Builder reserving = Transact.newBuilder().addSteps(query(all()));
    reserving.getReserveBuilder().setId(1);
    assertRefused(Failure.OPERATION_UNSUPPORTED, "cannot query", () -> send(reserving));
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
                          var view = Await.result(own.call(shard, command, deadline));
                          opened.incrementAndGet();
                          if (command.getSnapshot().getOpen().getPauseMillis() == 0) {
                            writes.run();
                          }
                          return view;
                        },
                        network);
  }

  private void beforeFirstPivot(Runnable writes) {
    node.calls =
        own ->
            (shard, command, deadline) ->
                command.getSnapshot().getOpen().getPivot() && opened.incrementAndGet() == 1
                    ? CompletableFuture.runAsync(writes, network)
                        .thenCompose(done -> own.call(shard, command, deadline))
                    : own.call(shard, command, deadline);
  }

  private static void create(String name, CreateKeyspaceRequest.Builder keyspace) {
    node.admin.createKeyspace(keyspace.setName(name).build());
  }

  private void createIndex(String name, String field) {
    node.admin.createIndex(
        CreateIndexRequest.newBuilder()
            .setKeyspace(keyspace)
            .setName(name)
            .addFields(field)
            .build());
    var list = ListIndexesRequest.newBuilder().setKeyspace(keyspace).build();
    Await.until(
        "the index is ready",
        () ->
            node.admin.listIndexes(list).getIndexesList().stream().allMatch(IndexStatus::getReady));
  }

  /** Reads all pages, each of which must be full. */
  private List<ByteString> readAll(Level level, IndexQuery.Builder query) {
    List<ByteString> keys = new ArrayList<>();
    do {
      ScanResult page = page(level, query);
      assertEquals(query.getLimit(), page.getRowsCount());
      keys.addAll(keys(page));
      query.setAfter(page.getNext());
    } while (!query.getAfter().isEmpty());
    return keys;
  }

  private List<ByteString> pageByPage(Level level, IndexQuery.Builder query) {
    List<ByteString> keys = new ArrayList<>();
    do {
      ScanResult page = page(level, query.setLimit(1));
      assertFalse(page.getRowsCount() == 0 && !page.getNext().isEmpty());
      keys.addAll(keys(page));
      query.setAfter(page.getNext());
    } while (!query.getAfter().isEmpty());
    return keys;
  }

  private static boolean isRefused(QueryRequest request) {
    return CompletableFuture.completedFuture(request)
        .thenApply(node.data::query)
        .isCompletedExceptionally();
  }

  private ScanResult page(Level level, IndexQuery.Builder query) {
    return node.data.query(request(level, query).build()).getResult();
  }

  private QueryRequest.Builder request(Level level, IndexQuery.Builder query) {
    var header =
        header().setLevel(level).setMaxStalenessMillis(level == Level.LEVEL_BOUNDED ? 60_000 : 0);
    return QueryRequest.newBuilder().setHeader(header).setQuery(query);
  }

  private TransactResponse write(Step... steps) {
    return node.transact(header(), steps);
  }

  private TransactResponse send(Transact.Builder transact) {
    return node.data.transact(
        TransactRequest.newBuilder().setHeader(header()).setTransact(transact).build());
  }

  private OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace(keyspace);
  }

  private static Step row(ByteString key, int n) {
    return put(key, "{\"n\":" + n + "}");
  }

  private static Step query(IndexQuery.Builder query) {
    return Step.newBuilder().setQuery(query).build();
  }

  private static IndexQuery.Builder all() {
    return IndexQuery.newBuilder().setIndex("by-n");
  }

  private static IndexQuery.Builder between(int start, int end) {
    return all().setStart(number(start)).setEnd(number(end));
  }

  private static IndexValue number(int value) {
    return IndexValue.newBuilder().setNumber(Integer.toString(value)).build();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static List<ByteString> keys(ScanResult page) {
    return page.getRowsList().stream().map(ScanResult.Row::getKey).toList();
  }
}
