package io.capstan.server.coordinator.strong;

import static io.capstan.server.core.Commands.batchIn;
import static io.capstan.server.core.Commands.by;
import static io.capstan.server.core.Commands.delete;
import static io.capstan.server.core.Commands.deleteRangeIn;
import static io.capstan.server.core.Commands.drop;
import static io.capstan.server.core.Commands.entry;
import static io.capstan.server.core.Commands.in;
import static io.capstan.server.core.Commands.increment;
import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.putIfAbsent;
import static io.capstan.server.core.Commands.putIfPresent;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.core.Commands.touch;
import static io.capstan.server.core.Commands.version;
import static io.capstan.server.core.Commands.withTtl;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedRead;
import io.capstan.v1.FeedTransaction;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The changes that a replica records and trims, as a reader receives them. */
class FeedPagesTest {
  private static final String LARGE = "x".repeat(Limits.VALUE_BYTES_MAX);
  private static final ReadChanges WITH_PREVIOUS =
      ReadChanges.newBuilder().setWantBefore(true).build();

  private final RowStore store = new MemoryRowStore();
  private Replica replica = new Replica(store);
  private long nowMillis = 1000;
  private FeedBookmark bookmark = FeedBookmarks.oldest(1, SliceRanges.ALL);

  @BeforeEach
  void startTheFeed() {
    apply(configure(1, 1, 60_000, 1 << 30));
    assertEquals(List.of(), drain());
  }

  @Test
  void everyEffectOfAnEntryIsReportedWithItsCause() {
    write(
        put("a", "1"),
        increment("a", 1),
        putIfAbsent("a", "x"),
        touch("a", 5),
        put("b", "3"),
        delete("b"),
        delete("b"),
        put("c", "4"));
    apply(
        deleteRangeIn(KEYSPACE, DeleteRange.newBuilder().setStart(text("b"))),
        in(KEYSPACE + 1, put("other", "")));
    nowMillis += 5;
    apply(batchIn(KEYSPACE, put("d", "5"), delete("d"), put("e", "6"), put("e", "7")));

    assertEquals(
        List.of(
            "PUT a1",
            "PUT a2",
            "TOUCH a2",
            "PUT b3",
            "DELETE b",
            "PUT c4",
            "DELETE c",
            "EXPIRY a",
            "PUT e7"),
        drain());
  }

  @Test
  void aRetryIsReportedOnce() {
    Command put = by(replica.openSession(), 1, 1, in(KEYSPACE, put("a", "1")));
    apply(put, put);
    assertEquals(List.of("PUT a1"), drain());
  }

  @Test
  void anOverwrittenRowExpiresFirstEvenIfTheSweepIsBehind() {
    write(
        IntStream.range(100, 700)
            .mapToObj(i -> withTtl(put("k" + i, ""), 1))
            .toArray(Write[]::new));
    assertEquals(600, drain().size());
    nowMillis++;
    apply(
        in(KEYSPACE, put("k699", "!")),
        deleteRangeIn(KEYSPACE, DeleteRange.newBuilder().setPrefix(text("k698"))));
    assertEquals(List.of("EXPIRY k699", "PUT k699!", "EXPIRY k698"), drain().subList(256, 259));
  }

  @Test
  void anIntentHoldsBackCompletenessAndItsCommitRaisesTheClock() {
    write(withTtl(put("a", "1"), 10));
    var message = TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(7));
    var step =
        TransactionStep.newBuilder()
            .setKeyspaceIncarnation(KEYSPACE)
            .setWrite(putIfPresent("a", "2"));
    apply(
        Command.newBuilder()
            .setSummary(FeedTransaction.newBuilder().setWrites(2))
            .setTransaction(message.clone().setPrepare(true).addSteps(step))
            .build());
    long intent = replica.index();
    nowMillis += 100;
    apply();
    assertEquals(List.of("PUT a1"), drain());
    assertEquals(1000, read(0).getFeed().getCompleteMillis());

    apply(
        Command.newBuilder()
            .setTransaction(
                message.setResolve(intent).setVersion(version(9, 0)).setTimeMillis(1500))
            .build());
    write(put("a", "3"));
    ChangesResult page = read(0);
    assertEquals(
        List.of(1500L, 1500L),
        page.getChangesList().stream().map(change -> change.getEvent().getTimeMillis()).toList());
    assertEquals(2, page.getChanges(0).getEvent().getTransaction().getWrites());
    assertEquals(1500, page.getFeed().getCompleteMillis());
  }

  @Test
  void anInitialScanHasARowThatExpiredUnderALockBecauseItsDeletionFollows() {
    write(withTtl(put("a", "1"), 10));
    var message = TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(7));
    var prepare = message.clone().setPrepare(true);
    Write.Builder delete =
        prepare.addStepsBuilder().setKeyspaceIncarnation(KEYSPACE).getWriteBuilder();
    delete.setKey(text("a")).getCompareAndSetBuilder().setPresent(true).setDelete(true);
    apply(Command.newBuilder().setTransaction(prepare).build());
    message.setResolve(replica.index()).setVersion(version(9, 0)).setTimeMillis(nowMillis);
    nowMillis += 100;
    apply();
    bookmark = FeedBookmarks.withScan(bookmark);

    assertEquals(List.of("EXISTING a1"), drain());
    apply(Command.newBuilder().setTransaction(message).build());
    assertEquals(List.of("DELETE a"), drain());
  }

  @Test
  void onlyABookmarkThatMissesAChangeExpires() {
    FeedBookmark early = bookmark;
    write(put("a", "1"));
    assertEquals(1, drain().size());
    assertFalse(replica.applier.expiryDue(nowMillis + 59_000));
    nowMillis += 61_000;
    assertTrue(replica.applier.expiryDue(nowMillis));
    apply();
    assertEquals(0, read(0).getFeed().getRetainedBytes());
    assertFalse(replica.applier.expiryDue(nowMillis));

    bookmark = early;
    assertEquals(
        Failure.REVISION_COMPACTED, assertThrows(CapstanException.class, this::drain).failure());
  }

  @Test
  void aReaderFromTheOldestChangeOutlastsTheNextTrimming() {
    for (int second = 0; second < 70; second++) {
      nowMillis += 1000;
      write(put("k", "" + second));
    }
    startAtTheOldestChange();
    nowMillis += 3000;
    apply();
    assertEquals("PUT k14", drain().get(0));
  }

  @Test
  void aReaderFromTheOldestChangeOutlastsTheNextTrimmingBySize() {
    apply(configure(1, 2, 60_000, 1 << 20));
    IntStream.range(0, 600).forEach(i -> write(put("k", "x".repeat(2000))));
    for (int start = 0; start < 10; start++) {
      startAtTheOldestChange();
      for (int i = 0; i < 11; i++) {
        write(put("k", "x".repeat(2000)));
        assertEquals(1, read(1).getChangesCount());
      }
      assertTrue(drain().size() > 400, "most of the feed is delivered");
    }
  }

  @Test
  void aFullFeedIsReadWholeUntilItIsFirstTrimmed() {
    apply(configure(1, 2, 60_000, 21_500));
    IntStream.range(0, 10).forEach(i -> write(put("k", "x".repeat(2000))));
    startAtTheOldestChange();
    assertEquals(10, drain().size());
  }

  @Test
  void theOnlyRetainedChangeIsNotSkipped() {
    apply(configure(1, 2, 60_000, 2200));
    IntStream.range(0, 2).forEach(i -> write(put("k", "x".repeat(2000))));
    startAtTheOldestChange();
    assertEquals(1, drain().size());
  }

  private void startAtTheOldestChange() {
    FeedBookmark oldest = FeedBookmarks.oldest(1, SliceRanges.ALL);
    bookmark = replica.rows.readFeed(KEYSPACE, snapshot -> FeedPoll.pastExpiring(snapshot, oldest));
    bookmark = FeedBookmarks.before(oldest, read(1));
  }

  @Test
  void theOldestChangesMakeRoomForLargeValues() {
    apply(configure(1, 2, 60_000, 3 << 20));
    for (int i = 0; i < 5; i++) {
      write(put("k" + i, "x".repeat(Limits.VALUE_BYTES_MAX)));
    }
    bookmark = FeedBookmarks.oldest(1, SliceRanges.ALL);
    assertEquals(
        List.of(text("k3")), read(0).getChangesList().stream().map(Change::getKey).toList());
    assertEquals(1, drain().size());
  }

  @Test
  void aStoppedFeedKeepsOnlyItsHeadAndNeedsANewId() {
    write(put("a", "1"));
    replica.applier.moveTo(new LogPosition(1, 100), List.of(), nowMillis);
    apply(configure(1, 2, 60_000, 1 << 30), in(KEYSPACE, put("a", "2")));
    assertEquals(1, storedRecords());

    apply(
        configure(2, 3, 60_000, 1 << 30), configure(1, 1, 60_000, 1), in(KEYSPACE, put("a", "3")));
    assertEquals(List.of("PUT a3"), drain());
    apply(in(KEYSPACE, put("a", "4")), drop(KEYSPACE));
    assertEquals(0, storedRecords());
  }

  @Test
  void aDropEndsTheWaitOfPresentAndLateReaders() {
    CompletableFuture<Long> waiting = awaitChange();
    assertFalse(waiting.isDone());
    replica.apply(entry(nowMillis, drop(KEYSPACE)));
    assertTrue(waiting.isDone());
    assertTrue(awaitChange().isDone());
  }

  @Test
  void aScanThatIsResumedAfterAnyChangeSeesEachIncrementOnce() {
    Random random = new Random(1);
    write(IntStream.range(0, 40).mapToObj(i -> increment("k" + i, 1)).toArray(Write[]::new));
    bookmark = FeedBookmarks.withScan(bookmark);
    Map<String, Long> mirror = new HashMap<>();
    for (int round = 0; round < 200; round++) {
      if (round < 100) {
        write(increment("k" + random.nextInt(50), 1));
      }
      FeedBookmark from = bookmark;
      List<Change> changes = read(4).getChangesList();
      int taken = Math.min(changes.size(), 1 + random.nextInt(4));
      for (Change change : changes.subList(0, taken)) {
        long value = Long.parseLong(change.getAfter().getValue().toStringUtf8());
        boolean isFirst =
            value == 1 || change.getEvent().getCause() == FeedEvent.Cause.CAUSE_EXISTING;
        assertEquals(isFirst ? null : value - 1, mirror.put(change.getKey().toStringUtf8(), value));
        bookmark = FeedBookmarks.after(from, change);
      }
    }
    assertEquals(140, mirror.values().stream().mapToLong(Long::longValue).sum());
    assertFalse(FeedBookmarks.isScanning(bookmark));
  }

  private CompletableFuture<Long> awaitChange() {
    long next = bookmark.getCursors(0).getPosition();
    return replica
        .applier
        .waiters()
        .await(KEYSPACE, KeyRange.getDefaultInstance(), next, 1000, new FakeTimers())
        .toCompletableFuture();
  }

  @Test
  void anEntryRefusesTouchesBeyondItsBudgetAndTheirRetriesApply() {
    write(put("a", "x".repeat(Limits.VALUE_BYTES_MAX)));
    long session = replica.openSession();
    Command[] touches =
        IntStream.rangeClosed(1, 20)
            .mapToObj(i -> by(session, i, 1, in(KEYSPACE, touch("a", 0))))
            .toArray(Command[]::new);
    var entry = entry(nowMillis, touches).toBuilder().setRepeatsExpiry(true).build();

    assertEquals(
        4,
        replica.apply(entry).stream()
            .filter(outcome -> outcome.getError() == Failure.OVERLOADED.proto())
            .count());
    assertTrue(replica.apply(entry).stream().allMatch(outcome -> outcome.getApplied()));
    assertEquals(21, read(0).getFeed().getRetainedBytes() >> 20);
  }

  @Test
  void everyCauseHasItsPreviousValueOnceTheyAreRecorded() {
    write(put("a", "0"));
    apply(recordingPrevious(2));
    write(
        put("a", "1"), increment("a", 1), touch("a", 5), put("b", ""), delete("b"), put("c", "4"));
    apply(deleteRangeIn(KEYSPACE, DeleteRange.newBuilder().setStart(text("c"))));
    nowMillis += 5;
    apply(batchIn(KEYSPACE, put("d", "5"), delete("d"), put("e", "6"), put("e", "7")));
    apply(pack("e", "e", "f"), configure(1, 3, 60_000, 1 << 30), in(KEYSPACE, delete("f")));

    assertEquals(
        List.of(
            "PUT a unknown",
            "PUT a was 0",
            "PUT a was 1",
            "TOUCH a was 2",
            "PUT b new",
            "DELETE b was ",
            "PUT c new",
            "DELETE c was 4",
            "EXPIRY a was 2",
            "PUT e new",
            "PUT e was 7",
            "PUT e was packed",
            "PUT f new",
            "DELETE f unknown"),
        previousValues());
  }

  @Test
  void onlyAReaderThatAsksForPreviousValuesGetsThem() {
    apply(recordingPrevious(2), in(KEYSPACE, put("a", "1")), in(KEYSPACE, put("a", "2")));
    FeedBookmark start = bookmark;
    assertEquals(List.of("PUT a unknown", "PUT a unknown"), previousIn(read(0)));
    bookmark = start;
    assertEquals(List.of("PUT a new", "PUT a was 1"), previousValues());
    bookmark = FeedBookmarks.withScan(bookmark);
    assertEquals(List.of("EXISTING a unknown"), previousValues());
  }

  @Test
  void largeRowsExpireOverSeveralEntriesAndAnOverwrittenOneExpiresFirst() {
    writeLargeRows(20, 10);
    nowMillis += 10;
    write(put("k19", "!"));
    List<String> first = previousValues();
    assertEquals(List.of("EXPIRY k19 was large", "PUT k19 new"), first.subList(16, first.size()));

    assertTrue(replica.applier.expiryDue(nowMillis));
    apply();
    assertEquals(
        List.of("EXPIRY k16 was large", "EXPIRY k17 was large", "EXPIRY k18 was large"),
        previousValues());
  }

  @Test
  void anEntryRefusesSmallPutsOverLargeRowsBeyondItsBudget() {
    writeLargeRows(20, 0);
    var entry = entry(nowMillis, pack(largeKeys(0, 20).toArray(String[]::new)));
    assertEquals(
        4,
        replica.apply(entry).get(0).getPartsList().stream()
            .filter(outcome -> outcome.getError() == Failure.OVERLOADED.proto())
            .count());
    assertEquals(16, previousValues().size());
    write(put("k19", "!"));
    assertEquals(List.of("PUT k19 was large"), previousValues());
  }

  @Test
  void aBatchOrTransactionWithTooManyPreviousBytesIsRefusedWhole() {
    writeLargeRows(17, 0);
    Write[] puts = largeKeys(0, 17).map(key -> put(key, "!")).toArray(Write[]::new);
    assertEquals(Failure.LIMIT_EXCEEDED.proto(), outcome(batchIn(KEYSPACE, puts)).getError());
    assertEquals(Failure.LIMIT_EXCEEDED.proto(), outcome(prepare(1, 0, 17)).getError());
    assertEquals(List.of(), previousValues());

    assertTrue(outcome(batchIn(KEYSPACE, Arrays.copyOf(puts, 16))).getApplied());
    assertEquals(16, previousValues().size());
  }

  @Test
  void intentsTogetherHoldNoMorePreviousBytesThanOneEntryMayCommit() {
    writeLargeRows(33, 0);
    long intent = outcome(prepare(1, 0, 16)).getNumber();
    assertTrue(outcome(prepare(2, 16, 32)).getApplied());
    assertEquals(Failure.OVERLOADED.proto(), outcome(prepare(3, 32, 33)).getError());

    var resolve = TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(1));
    apply(
        Command.newBuilder()
            .setTransaction(resolve.setResolve(intent).setVersion(version(99, 0)))
            .build());
    assertEquals(
        largeKeys(0, 16).map(key -> "PUT " + key + " was large").toList(), previousValues());
    assertTrue(outcome(prepare(3, 32, 33)).getApplied());
  }

  @Test
  void aChangeWithTwoLargeValuesHasItsOwnPage() {
    writeLargeRows(1, 0);
    write(put("a", "x".repeat(900_000)), put("k00", LARGE));
    assertEquals(List.of("PUT a new"), previousIn(read(WITH_PREVIOUS)));
    assertEquals(List.of("PUT k00 was large"), previousIn(read(WITH_PREVIOUS)));
  }

  /**
   * Writes rows of the largest size, then turns previous values on, and skips to the feed's end.
   */
  private void writeLargeRows(int rows, long ttlMillis) {
    write(largeKeys(0, rows).map(key -> withTtl(put(key, LARGE), ttlMillis)).toArray(Write[]::new));
    apply(recordingPrevious(2));
    assertEquals(rows, previousValues().size());
  }

  private static Stream<String> largeKeys(int from, int to) {
    return IntStream.range(from, to).mapToObj("k%02d"::formatted);
  }

  private static Command prepare(long nonce, int from, int to) {
    var message =
        TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(nonce));
    largeKeys(from, to)
        .forEach(key ->
            message.addStepsBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(put(key, "!")));
    return Command.newBuilder().setTransaction(message.setPrepare(true)).build();
  }

  private static Command pack(String... keys) {
    Command.Builder pack = Command.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    for (String key : keys) {
      pack.getPutsBuilder().addKeys(text(key)).addValues(text("packed")).addSequences(0);
    }
    return pack.build();
  }

  private static Command recordingPrevious(long version) {
    Command.Builder command = configure(1, version, 60_000, 1 << 30).toBuilder();
    command.getConfigureFeedBuilder().getSettingsBuilder().setPrevious(true);
    return command.build();
  }

  private List<String> previousValues() {
    List<String> all = new ArrayList<>();
    ChangesResult page;
    do {
      page = read(WITH_PREVIOUS);
      all.addAll(previousIn(page));
    } while (!page.getFeed().getCaughtUp());
    return all;
  }

  private static List<String> previousIn(ChangesResult page) {
    return page.getChangesList().stream()
        .map(change ->
            String.join(" ", cause(change), change.getKey().toStringUtf8(), previous(change)))
        .toList();
  }

  private static String cause(Change change) {
    return change.getEvent().getCause().name().substring("CAUSE_".length());
  }

  private static String previous(Change change) {
    assertTrue(change.getBeforeKnown() || !change.hasBefore());
    String value = change.getBefore().getValue().toStringUtf8();
    if (change.hasBefore()) {
      return "was " + (value.equals(LARGE) ? "large" : value);
    }
    return change.getBeforeKnown() ? "new" : "unknown";
  }

  private WriteOutcome outcome(Command command) {
    replica = new Replica(store);
    return replica
        .apply(entry(nowMillis, command).toBuilder().setRepeatsExpiry(true).build())
        .get(0);
  }

  private long storedRecords() {
    try (RowStore.View view = store.snapshot()) {
      return StreamSupport.stream(
              view.entries(Replica.KEYS.feed(KEYSPACE), RowStore.PageLimit.FIRST).spliterator(),
              false)
          .count();
    }
  }

  private List<String> drain() {
    return read(0).getChangesList().stream()
        .map(change ->
            cause(change)
                + " "
                + change.getKey().concat(change.getAfter().getValue()).toStringUtf8())
        .toList();
  }

  private ChangesResult read(int limit) {
    return read(ReadChanges.newBuilder().setFeed(FeedRead.newBuilder().setLimit(limit)).build());
  }

  private ChangesResult read(ReadChanges request) {
    ChangesResult page =
        replica.rows.readFeed(
            KEYSPACE,
            snapshot -> new FeedPages(snapshot, KEYSPACE, request).read(bookmark).build());
    bookmark = page.getFeed().getNext();
    return page;
  }

  private void write(Write... writes) {
    apply(Stream.of(writes).map(write -> in(KEYSPACE, write)).toArray(Command[]::new));
  }

  /** Applies an entry after a restart, so that nothing can depend on memory. */
  private void apply(Command... commands) {
    replica = new Replica(store);
    replica.apply(entry(nowMillis, commands).toBuilder().setRepeatsExpiry(true).build());
  }

  private static Command configure(long id, long version, long millis, long bytes) {
    Keyspace.Builder keyspace = Keyspace.newBuilder().setIncarnation(KEYSPACE);
    keyspace
        .getFeedBuilder()
        .setId(id)
        .setVersion(version)
        .setRetentionMillis(millis)
        .setMaxBytes(bytes);
    return FeedCommands.configure(keyspace.build());
  }
}
