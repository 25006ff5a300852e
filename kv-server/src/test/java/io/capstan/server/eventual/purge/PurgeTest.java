package io.capstan.server.eventual.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Blocking;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.eventual.index.IndexBuilder;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.replica.TestWriters;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The writes that a replica accepts, and the rows that it removes, during tombstone GC. */
@Timeout(60)
class PurgeTest {
  private static final int KEYSPACE = 2;
  private static final KeyspaceSlice SLICE = new KeyspaceSlice(KEYSPACE, 3);

  @TempDir private Path directory;
  private final FaultyRowStore store = new FaultyRowStore(new MemoryRowStore());
  private final CompletableFuture<Void> purgeWaits = new CompletableFuture<>();
  private ScheduledExecutorService writerThread;
  private ClosedStamps closed;
  private ReplicaWriter writer;
  private LocalReplica replica;
  private Purge purge;
  private PurgeParticipant participant;
  private long youngestMillis = 1000;
  private long expiredMillis;
  private long nanos;
  private long pageNanos; // 0, so that the purge is not throttled
  private Runnable afterPage = () -> {};
  private boolean full;
  private boolean lacksRows;
  private boolean mayDowngrade;

  @BeforeEach
  void open() throws IOException {
    closed = ClosedStamps.of(FileOps.system(), directory, Ticker.system());
    writerThread = TestWriters.thread();
    writer =
        TestWriters.on(
            writerThread,
            store,
            Ticker.system(),
            dropped -> false,
            closed,
            Runnable::run,
            32 << 20);
    replica =
        new LocalReplica(
            writer,
            new SliceRows(store),
            keyspace -> Duration.ZERO,
            read -> {
              nanos += pageNanos;
              read.run();
              afterPage.run();
            },
            Runnable::run,
            () -> full ? Optional.of("the disk is full") : Optional.empty(),
            Ticker.system());
    participant =
        new PurgeParticipant(
            closed,
            () -> lacksRows,
            writer,
            () -> youngestMillis,
            () ->
                mayDowngrade
                    ? Optional.of(CapstanException.of(Failure.VERSION_UNSUPPORTED, "new"))
                    : Optional.empty(),
            Runnable::run);
    purge =
        new Purge(
            closed,
            writer,
            replica,
            FakeReplica.NO_FOLDER,
            () -> expiredMillis,
            keyspace -> Long.MAX_VALUE, // no effect on slices this small
            new PeerTimeout(Duration.ofSeconds(10), this::await),
            () -> nanos);
  }

  private <T> T await(CompletableFuture<T> future, Duration limit)
      throws ExecutionException, TimeoutException, InterruptedException {
    if (!future.isDone()) {
      purgeWaits.complete(null);
    }
    return Blocking.THREAD.await(future, limit);
  }

  @AfterEach
  void close() {
    writer.close();
    store.close();
  }

  private static ReplicaKey key(String key) {
    return new ReplicaKey(KEYSPACE, 3, ByteString.copyFromUtf8(key));
  }

  private static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private static Row value(long millis) {
    return Row.of(stamp(millis), ByteString.copyFromUtf8("v"));
  }

  private static Row deleted(long millis) {
    return Row.tombstone(stamp(millis));
  }

  private Optional<Row> held(String key) {
    return new SliceRows(store).get(key(key));
  }

  private void store(String key, Row row) {
    Await.result(replica.store(key(key), row));
  }

  private Failure refusal(String key, Row row) {
    return Await.code(replica.store(key(key), row));
  }

  @Test
  void thePauseAfterLongWorkIsAMinuteOrAsLongAsTheWork() {
    assertEquals(Duration.ofSeconds(9), pauseAfter(Duration.ofSeconds(1)));
    assertEquals(Duration.ofMinutes(1), pauseAfter(Duration.ofSeconds(40)));
    assertEquals(Duration.ofMinutes(3), pauseAfter(Duration.ofMinutes(3)));
  }

  private static Duration pauseAfter(Duration work) {
    return Duration.ofNanos(Purge.restNanos(work.toNanos()));
  }

  @Test
  void anOpenRoundRefusesOnlyNewRowsBeforeItsCutoff() {
    store("old", value(10));
    Await.result(participant.close(KEYSPACE, 1, PurgeHorizon.ofAll(100)));
    assertEquals(Failure.UNAVAILABLE, refusal("new", value(50)));
    assertEquals(Failure.UNAVAILABLE, refusal("old", deleted(50)));
    store("old", value(5)); // superseded, so nothing changes
    store("new", value(100));
    store("old", deleted(101));
    Await.result(participant.release(KEYSPACE, 1));
    store("other", value(50));
  }

  @Test
  void purgedRowsAreRemovedAndNotResurrected() throws Exception {
    store("gone", deleted(10));
    store("expired", new Row(0, 30, stamp(11), ByteString.EMPTY));
    store("expires later", new Row(0, 300, stamp(11), ByteString.EMPTY));
    store("kept", value(12));
    store("deleted later", deleted(120));
    assertEquals(5, Await.result(replica.sum(KEYSPACE, 3)).rows());
    Await.result(participant.close(KEYSPACE, 1, PurgeHorizon.ofAll(100)));
    purge.run(List.of(SLICE));
    assertTrue(held("gone").isPresent(), "nothing is decided yet");
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    purge.run(List.of(SLICE));
    assertEquals(2, purge.removedRows());
    assertEquals(1, purge.deletedRows());
    for (String key : List.of("gone", "expired")) {
      assertFalse(held(key).isPresent(), key);
      assertEquals(Failure.STAMP_TOO_OLD, refusal(key, value(5)));
    }
    for (String key : List.of("kept", "expires later", "deleted later")) {
      assertTrue(held(key).isPresent(), key);
    }
    store("gone", deleted(10)); // resent by a replica that still has the tombstone
    assertFalse(held("gone").isPresent());
    assertEquals(120, purge.removableFromMillis().get(SLICE));
  }

  @Test
  void aRebuildingReplicaAcceptsOldRows() throws IOException {
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    assertEquals(Failure.STAMP_TOO_OLD, refusal("k", value(50)));
    Await.result(replica.takingOldRows().store(key("k"), value(50)));
    assertEquals(Optional.of(value(50)), held("k"));
  }

  @Test
  void acceptingALossAllowsOldRowsUntilTheNextRound() throws IOException {
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    closed.close(KEYSPACE, 1, PurgeHorizon.ofAll(150));
    closed.unbind();
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(150), 0); // decided without these rows
    store("k", value(50));
    open();
    store("k2", value(50));
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(151), 0);
    assertEquals(Failure.STAMP_TOO_OLD, refusal("k3", value(50)));
    open();
    assertEquals(Failure.STAMP_TOO_OLD, refusal("k3", value(50)));
  }

  @Test
  void aRowBeforeTheHorizonCanBeDeletedByItsExactVersion() throws Exception {
    store("k", value(50));
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    assertEquals(Failure.STAMP_TOO_OLD, refusal("k", deleted(60)));
    store("k", LastWriteWins.deletionOf(value(50)));
    var unused = Await.result(replica.sum(KEYSPACE, 3));
    purge.run(List.of(SLICE));
    assertEquals(Optional.empty(), held("k"));
  }

  @Test
  void closingIsRefusedForARecentCutoffOrAnIncompleteReplica() {
    assertEquals(
        Failure.CLOCK_SKEW, Await.code(participant.close(KEYSPACE, 1, PurgeHorizon.ofAll(1001))));
    lacksRows = true;
    assertEquals(
        Failure.NOT_CAUGHT_UP, Await.code(participant.close(KEYSPACE, 1, PurgeHorizon.ofAll(100))));
    assertEquals(0, closed.closedMillis(KEYSPACE, 3));
  }

  @Test
  void closingIsRefusedWhileADowngradeIsPossible() {
    mayDowngrade = true;
    assertEquals(
        Failure.VERSION_UNSUPPORTED,
        Await.code(participant.close(KEYSPACE, 1, PurgeHorizon.ofAll(100))));
    assertEquals(0, closed.closedMillis(KEYSPACE, 3));
  }

  private static Row expiring(long millis, long expiryMillis) {
    return new Row(0, expiryMillis, stamp(millis), ByteString.copyFromUtf8("v"));
  }

  @Test
  void expiredValuesAreDiscardedWithoutARoundEvenOnAFullDisk() throws Exception {
    store("expired", expiring(10, 99));
    store("expires later", expiring(10, 100));
    store("permanent", value(10));
    var unused = Await.result(replica.sum(KEYSPACE, 3));
    full = true;
    expiredMillis = 100;

    purge.run(List.of(SLICE));

    assertEquals(Optional.of(ExpiryMark.of(expiring(10, 99))), held("expired"));
    assertEquals(Optional.of(expiring(10, 100)), held("expires later"));
    expiredMillis = 101;
    purge.run(List.of(SLICE));
    assertEquals(Optional.of(ExpiryMark.of(expiring(10, 100))), held("expires later"));
    assertEquals(Optional.of(value(10)), held("permanent"));
    assertEquals(new SliceRows(store).sum(KEYSPACE, 3, 0), Await.result(replica.sum(KEYSPACE, 3)));
  }

  @Test
  void aValueOlderThanThePurgeTimeIsDiscardedAndItsMarkIsPurgedLater() throws Exception {
    store("k", expiring(10, 200));
    var unused = Await.result(replica.sum(KEYSPACE, 3));
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    expiredMillis = 300;
    purge.run(List.of(SLICE));
    store("k", expiring(10, 200)); // from a replica that still has the value
    assertEquals(Optional.of(ExpiryMark.of(expiring(10, 200))), held("k"));

    closed.decided(KEYSPACE, PurgeHorizon.ofAll(201), 0);
    purge.run(List.of(SLICE));

    assertEquals(Optional.empty(), held("k"));
  }

  @Test
  void theChangesOfSeveralSlicesShareOneWrite() throws Exception {
    List<KeyspaceSlice> slices = List.of(SLICE, new KeyspaceSlice(KEYSPACE, 4));
    for (KeyspaceSlice each : slices) {
      Await.result(
          replica.store(new ReplicaKey(KEYSPACE, each.slice(), key("k").key()), expiring(10, 20)));
      var unused = Await.result(replica.sum(KEYSPACE, each.slice()));
    }
    int writes = store.written().size();
    expiredMillis = 100;
    writerThread.execute(purgeWaits::join);

    purge.run(slices);

    assertEquals(2, purge.deletedRows());
    assertEquals(writes + 1, store.written().size());
  }

  @ParameterizedTest
  @CsvSource({"7, 3", "8, 1"})
  void aSlowRunContinuesOnlyWhileManyValuesHaveExpired(int livePerExpired, int sweptSlices)
      throws Exception {
    List<KeyspaceSlice> slices = new ArrayList<>();
    for (int slice = 0; slice < 3; slice++) {
      for (int row = 0; row <= livePerExpired; row++) {
        Await.result(
            replica.store(
                new ReplicaKey(KEYSPACE, slice, key("k" + row).key()),
                row == 0 ? expiring(10, 20) : value(10)));
      }
      var unused = Await.result(replica.sum(KEYSPACE, slice));
      slices.add(new KeyspaceSlice(KEYSPACE, slice));
    }
    expiredMillis = 100;
    pageNanos = Duration.ofSeconds(3).toNanos();

    purge.run(slices);

    assertEquals(sweptSlices, purge.deletedRows());
  }

  @Test
  void aSlowRunThatFoundManyExpiredValuesIsFollowedByNoRest() throws Exception {
    var unused = writer.trees().of(SLICE);
    expiredMillis = 100;
    pageNanos = Duration.ofSeconds(3).toNanos();
    store("a", expiring(10, 20));
    purge.run(List.of(SLICE));
    store("b", expiring(10, 20));

    purge.run(List.of(SLICE));

    assertEquals(2, purge.deletedRows());
  }

  @Test
  void aSlowRunThatReclaimedNothingIsFollowedByARest() throws Exception {
    var unused = writer.trees().of(SLICE);
    store("a", expiring(10, 20));
    expiredMillis = 100;
    pageNanos = Duration.ofSeconds(3).toNanos();
    afterPage = () -> store.failToReadForNow(key("a").toBytes());
    purge.run(List.of(SLICE));
    afterPage = () -> {};
    store.readAgain();

    purge.run(List.of(SLICE));
    assertEquals(0, purge.deletedRows());

    nanos += Duration.ofMinutes(1).toNanos();
    purge.run(List.of(SLICE));
    assertEquals(1, purge.deletedRows());
  }

  @Test
  void anIndexedSliceIsSweptWhileTheScansOfUnindexedOnesRest() throws Exception {
    Await.result(
        new IndexBuilder(
                writer.indexes(),
                writer::exclusively,
                () -> true,
                keyspace -> false,
                IoBudget.UNLIMITED,
                Runnable::run,
                new LongOperations(Ticker.system()))
            .run());
    List<KeyspaceSlice> slices = new ArrayList<>();
    for (int slice = 0; slice < 3; slice++) {
      Await.result(replica.store(new ReplicaKey(KEYSPACE, slice, key("k").key()), deleted(10)));
      slices.add(new KeyspaceSlice(KEYSPACE, slice));
    }
    writer.indexes().ingesting(slices, () -> {});
    slices.add(SLICE);
    slices.forEach(writer.trees()::of);
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    pageNanos = Duration.ofSeconds(3).toNanos();
    purge.run(slices);
    store("k", expiring(110, 120));
    expiredMillis = 200;

    purge.run(slices);

    assertEquals(Optional.of(ExpiryMark.of(expiring(110, 120))), held("k"));
    assertEquals(1, purge.removedRows());
    nanos += Duration.ofMinutes(1).toNanos();
    purge.run(slices);
    assertEquals(2, purge.removedRows());
  }

  @Test
  void aValueThatCouldNotBeDiscardedIsFoundByTheNextRun() throws Exception {
    store("k", expiring(10, 20));
    var unused = Await.result(replica.sum(KEYSPACE, 3));
    expiredMillis = 100;
    store.failToReadForNow(key("k").toBytes());
    purge.run(List.of(SLICE));
    assertEquals(0, purge.deletedRows());

    store.readAgain();
    purge.run(List.of(SLICE));

    assertEquals(1, purge.deletedRows());
  }

  @Test
  void aMarkReplacesOnlyTheRowThatTheScanFound() {
    Row expired = expiring(10, 20);
    store("rewritten", value(11));
    for (String key : List.of("rewritten", "moved away")) {
      assertTrue(
          Await.result(replica.replace(key(key), expired.version(), ExpiryMark.of(expired)))
              .superseded());
    }
    assertEquals(Optional.of(value(11)), held("rewritten"));
    assertEquals(Optional.empty(), held("moved away"));
  }

  @Test
  void aRoundForOtherSlicesNeitherClosesNorPurgesThisOne() throws Exception {
    store("k", deleted(10));
    var unused = Await.result(replica.sum(KEYSPACE, 3));
    Await.result(participant.close(KEYSPACE, 1, PurgeHorizon.of(100, List.of(2, 4))));
    store("while closed", value(50));
    closed.decided(KEYSPACE, PurgeHorizon.of(100, List.of(2, 4)), 100);
    store("after the decision", value(50));
    purge.run(List.of(SLICE));
    assertTrue(held("k").isPresent());

    closed.decided(KEYSPACE, PurgeHorizon.of(101, List.of(3)), 101);
    purge.run(List.of(SLICE));

    assertFalse(held("k").isPresent());
    assertEquals(Failure.STAMP_TOO_OLD, refusal("k", value(5)));
  }
}
