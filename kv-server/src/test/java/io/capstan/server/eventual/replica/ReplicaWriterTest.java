package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The acknowledgment and durability of replica writes. */
@Timeout(60)
class ReplicaWriterTest {
  private static final Duration AT_ONCE = Duration.ZERO;
  private static final Duration SOON = Duration.ofMillis(50);
  private static final Duration LATE = Duration.ofHours(1);

  /** The keyspace incarnation whose rows block the writer until the test releases it. */
  private static final int BLOCKING_KEYSPACE = 3;

  private final Set<Integer> dropped = ConcurrentHashMap.newKeySet();
  private final CountDownLatch blocked = new CountDownLatch(1);
  private final CountDownLatch resume = new CountDownLatch(1);
  private volatile Runnable onMerge = () -> {};
  private final AtomicLong clockReads = new AtomicLong();
  private final MemoryRowStore disk = new MemoryRowStore();
  private final FaultyRowStore store = new FaultyRowStore(disk);
  private final ReplicaWriter writer =
      TestWriters.start(store, this::nanos, this::isDropped, Runnable::run, 1 << 20);
  private final LocalReplica replica =
      new LocalReplica(
          writer,
          new SliceRows(store),
          keyspace -> AT_ONCE,
          Runnable::run,
          Runnable::run,
          Optional::empty,
          this::nanos);

  @AfterEach
  void close() {
    writer.close();
    store.close();
  }

  private static ReplicaKey key(String key) {
    return new ReplicaKey(2, 7, ByteString.copyFromUtf8(key));
  }

  private long nanos() {
    clockReads.incrementAndGet();
    return Ticker.system().nanos();
  }

  private boolean isDropped(int incarnation) {
    if (incarnation == BLOCKING_KEYSPACE) {
      blocked.countDown();
      Await.until("the writer is released", () -> resume.getCount() == 0);
    }
    onMerge.run();
    return dropped.contains(incarnation);
  }

  private static Stamp stampAt(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private static Row row(long millis, String value) {
    return Row.of(stampAt(millis), ByteString.copyFromUtf8(value));
  }

  private Stored store(String key, Row row, Duration syncWithin) {
    return Await.result(writer.store(key(key).toBytes(), row, syncWithin));
  }

  private Failure refused(String key, Duration syncWithin) {
    return Await.code(writer.store(key(key).toBytes(), row(1, "v"), syncWithin));
  }

  private Optional<Row> afterCrash(String key) {
    return new SliceRows(disk.afterCrash()).get(key(key));
  }

  @Test
  void onlyADifferentValueWithTheSameStampIsAStampConflict() {
    for (Row row : List.of(row(2, "a"), row(2, "a"), row(1, "b"), row(3, "b"))) {
      var unused = store("k", row, AT_ONCE);
    }
    assertEquals(0, writer.stampConflicts());
    var unused = store("k", row(3, "c"), AT_ONCE);
    assertEquals(1, writer.stampConflicts());
  }

  @Test
  void anAcknowledgedWriteSurvivesACrash() {
    Row row = row(1, "v");
    // The callback runs on the writer's thread, at the moment of the acknowledgment.
    var found =
        writer.store(key("k").toBytes(), row, AT_ONCE).thenApply(answered -> afterCrash("k"));
    assertEquals(Optional.of(row), Await.result(found));
  }

  @Test
  void afterAFailedSyncWritesFailUntilTheDiskRecovers() {
    store.failFlushes(true);
    assertEquals(Failure.REPLICA_FAILED, refused("k", AT_ONCE));
    assertTrue(writer.failure().isPresent());
    assertFalse(replica.isReachable());
    assertEquals(Failure.REPLICA_FAILED, refused("other", LATE));
    assertEquals(Optional.empty(), afterCrash("k"));
    assertEquals(
        Failure.REPLICA_FAILED, Await.code(replica.read(key("k"))), "the row is not durable");
    assertEquals(Optional.empty(), Await.result(replica.read(key("another"))));
    store.failFlushes(false);
    Await.until("the disk has recovered", () -> writer.failure().isEmpty());
    store("after", row(1, "v"), AT_ONCE);
    assertTrue(afterCrash("after").isPresent());
  }

  @Test
  void aWriteThatTheDiskRefusesIsNotAcknowledged() {
    store("before", row(1, "v"), AT_ONCE);
    store.failWrite(1);
    assertEquals(Failure.REPLICA_FAILED, refused("k", AT_ONCE));
    assertTrue(new SliceRows(store).get(key("before")).isPresent());
    assertEquals(Optional.empty(), new SliceRows(store).get(key("k")));
  }

  @Test
  void withASyncIntervalAWriteIsAcknowledgedBeforeItIsDurable() {
    store("k", row(1, "v"), LATE);
    assertTrue(new SliceRows(store).get(key("k")).isPresent());
    assertEquals(Optional.empty(), afterCrash("k"));
  }

  @Test
  void aWriteIsDurableAfterTheSyncInterval() {
    store("k", row(1, "v"), SOON);
    Await.until("the row is durable", () -> afterCrash("k").isPresent());
  }

  @Test
  void anImmediateSyncAlsoPersistsEarlierWrites() {
    store("late", row(1, "v"), LATE);
    store("now", row(1, "v"), AT_ONCE);
    assertTrue(afterCrash("late").isPresent());
  }

  @Test
  void aFailedDeferredSyncRefusesWritesWithoutBusyWaiting() {
    store.failFlushes(true);
    store("k", row(1, "v"), SOON);
    Await.until("the sync has failed", () -> writer.failure().isPresent());
    assertEquals(Failure.REPLICA_FAILED, refused("k", LATE));
    long before = clockReads.get();
    LockSupport.parkNanos(4 * SOON.toNanos());
    assertTrue(clockReads.get() - before < 100, () -> "looked " + clockReads + " times");
  }

  @Test
  void aCorruptRowIsNotOverwrittenAndAffectsNoOtherKey() {
    store("k", row(2, "damaged"), AT_ONCE);
    store.damage(key("k").toBytes());
    assertEquals(Failure.CORRUPT_ROW, refused("k", AT_ONCE));
    store("other", row(1, "v"), AT_ONCE);
    assertEquals(Optional.of(row(2, "damaged")), new SliceRows(disk).get(key("k")));
  }

  @Test
  void anUnreadableRowDoesNotFailTheWriter() {
    store("k", row(2, "lost"), AT_ONCE);
    store.refuseToRead(key("k").toBytes());
    assertEquals(Failure.CORRUPT_ROW, refused("k", AT_ONCE));
    assertEquals(Optional.empty(), writer.failure());
    assertEquals(Failure.CORRUPT_ROW, Await.code(replica.read(key("k"))));
  }

  @Test
  void aWriteRepairsACorruptRowFromPeers() {
    FakeReplica other = new FakeReplica().with(key("k"), row(3, "later"));
    RepairingReplica repairing =
        new RepairingReplica(
            replica,
            key -> new RepairingReplica.Others(List.of(other), 1),
            ClosedStamps.none(),
            slice -> RepairingReplica.Coverage.WHOLE);
    store("k", row(2, "damaged"), AT_ONCE);
    store.damage(key("k").toBytes());
    other.outOfReach(true);
    assertEquals(Failure.CORRUPT_ROW, Await.code(repairing.store(key("k"), row(1, "v"))));
    other.outOfReach(false);
    Await.result(repairing.store(key("k"), row(1, "v")));
    assertEquals(Optional.of(row(3, "later")), Await.result(repairing.read(key("k"))));
    other.close();
  }

  @Test
  void computingASliceDigestRepairsACorruptRow() {
    try (FakeReplica other = new FakeReplica().with(key("k"), row(2, "whole"))) {
      RepairingReplica repairing =
          new RepairingReplica(
              replica,
              key -> new RepairingReplica.Others(List.of(other), 1),
              ClosedStamps.none(),
              slice -> RepairingReplica.Coverage.WHOLE);
      store("k", row(2, "whole"), AT_ONCE);
      store.write(new RowStore.Batch().put(key("k").toBytes(), new byte[20]));
      var unused = Await.result(repairing.sum(key("k").keyspaceIncarnation(), key("k").slice()));
      assertEquals(Optional.of(row(2, "whole")), Await.result(replica.read(key("k"))));
    }
  }

  @Test
  void aTransientReadErrorDoesNotRollARowBack() {
    FakeReplica other = new FakeReplica().with(key("k"), row(2, "older"));
    RepairingReplica repairing =
        new RepairingReplica(
            replica,
            key -> new RepairingReplica.Others(List.of(other), 1),
            ClosedStamps.none(),
            slice -> RepairingReplica.Coverage.WHOLE);
    store("k", row(3, "only here"), AT_ONCE);
    store.failToReadForNow(key("k").toBytes());
    assertEquals(Failure.REPLICA_FAILED, Await.code(repairing.store(key("k"), row(1, "v"))));
    store.readAgain();
    assertEquals(Optional.of(row(3, "only here")), Await.result(repairing.read(key("k"))));
    other.close();
  }

  @Test
  void aQueuedWriteToADroppedKeyspaceIsRefusedWithoutEffect() throws Exception {
    store("early", row(1, "v"), AT_ONCE);
    byte[] slow = new ReplicaKey(BLOCKING_KEYSPACE, 7, ByteString.copyFromUtf8("slow")).toBytes();
    var blocking = writer.store(slow, row(1, "v"), AT_ONCE);
    blocked.await();
    var waiting = writer.store(key("late").toBytes(), row(1, "v"), AT_ONCE);
    dropped.add(2);
    writer.removeDropped();
    resume.countDown();
    Await.result(blocking);
    assertEquals(Failure.KEYSPACE_GONE, Await.code(waiting));
    Await.until("the rows are gone", () -> new SliceRows(store).get(key("early")).isEmpty());
    assertEquals(Failure.KEYSPACE_GONE, refused("later", AT_ONCE));
    assertEquals(new SliceSum(0, 0, 0), new SliceRows(store).sum(2, 7, 0));
  }

  @Test
  void anIdleWriterRemovesTheRowsOfADroppedKeyspace() {
    store("k", row(1, "v"), AT_ONCE);
    dropped.add(2);
    writer.removeDropped();
    Await.until("the row is gone", () -> new SliceRows(store).get(key("k")).isEmpty());
  }

  @Test
  void hadValueEvaluatesExpiryAtTheWritesTimestamp() {
    store("k", new Row(0, 2_000, stampAt(1_000), ByteString.copyFromUtf8("v")), AT_ONCE);
    assertTrue(store("k", row(1, "earlier"), AT_ONCE).hadValue());
    assertTrue(store("k", new Row(0, 2_000, stampAt(1_999), ByteString.EMPTY), AT_ONCE).hadValue());
    assertFalse(store("k", Row.tombstone(stampAt(2_000)), AT_ONCE).hadValue());
  }

  @Test
  void closeSyncsAllAcknowledgedWrites() {
    store("k", row(1, "v"), LATE);
    writer.close();
    assertTrue(afterCrash("k").isPresent());
    assertEquals(Failure.UNAVAILABLE, refused("after", AT_ONCE));
  }

  @Test
  void queuedTinyWritesAreChargedAFixedOverhead() throws Exception {
    hang();
    int queued = 0;
    while (!replica.store(key("k"), row(1, "v")).toCompletableFuture().isDone()) {
      queued++;
    }
    resume.countDown();

    assertTrue(queued <= 512, queued + " writes in 1 MiB");
  }

  @Test
  void aHungWriteIsReportedAndANodeThatStepsAsideRefusesAtOnce() throws Exception {
    hang();
    for (int i = 0; i < 10; i++) {
      writer.stalls().sample(Duration.ofMillis(500).toNanos());
    }
    boolean stalled = writer.stalls().isStalled();
    writer.stalls().setSteppedAside(true);
    var write = replica.store(key("k"), row(1, "v"));
    resume.countDown();

    assertTrue(stalled);
    assertFalse(replica.isReachable());
    assertEquals(Failure.REPLICA_FAILED, Await.code(write));
    assertEquals(Failure.REPLICA_FAILED, Await.code(replica.read(key("k"))));
    writer.stalls().setSteppedAside(false);
    assertFalse(Await.result(replica.store(key("k"), row(1, "v"))).hadValue());
  }

  @Test
  void deletesOfLargeValuesLoadAFewAtATimeAndKeepTheirOrder() throws Exception {
    for (int i = 0; i < 40; i++) {
      store("k" + i, row(1, "v".repeat(400_000)), AT_ONCE);
    }
    writer.trees().forget(slice -> true); // Otherwise the stamp table saves the reads.
    hang();
    List<CompletionStage<Stored>> deletes = new ArrayList<>();
    for (int i = 0; i < 80; i++) {
      deletes.add(replica.store(key("k" + i % 40), Row.tombstone(stampAt(2 + i))));
    }
    var overtook =
        replica
            .store(new ReplicaKey(4, 7, ByteString.copyFromUtf8("small")), row(1, "v"))
            .thenApply(stored -> !deletes.get(39).toCompletableFuture().isDone());
    int before = store.written().size();
    // Batches are acknowledged concurrently, so later ones are held until the small write is done.
    onMerge =
        () -> {
          if (store.written().size() - before > 2) {
            var unused = Await.result(overtook);
          }
        };
    resume.countDown();

    for (int i = 0; i < 80; i++) {
      assertEquals(i < 40, Await.result(deletes.get(i)).hadValue());
    }
    assertTrue(Await.result(overtook), "another keyspace does not wait for all deletes");
    assertTrue(store.written().size() - before > 4, "16 MB of old values need four batches");
    assertEquals(Optional.of(Row.tombstone(stampAt(81))), afterCrash("k39"));
  }

  @Test
  void discardingHintsAlsoDiscardsQueuedCrdtUpdates() throws Exception {
    byte[] prefix = new RowKey(RowKey.Kind.HINT, 0, 0, ByteString.copyFromUtf8("\2n2")).toBytes();
    byte[] hint = new RowKey(RowKey.Kind.HINT, 0, 0, ByteString.copyFromUtf8("\2n2k")).toBytes();
    hang();
    var unused = writer.store(hint, CrdtRows.encode(Entries.removal(List.of(1L), 1)), AT_ONCE);
    var discarded = writer.removeHints(prefix, AT_ONCE);
    resume.countDown();
    Await.result(discarded);

    assertEquals(new HintTotals.Total(0, 0), writer.hints().of("n2"));
    assertNull(store.get(hint));
  }

  /** Blocks the writer in the middle of a write until {@code resume} is released. */
  private void hang() throws InterruptedException {
    var unused =
        replica.store(
            new ReplicaKey(BLOCKING_KEYSPACE, 7, ByteString.copyFromUtf8("slow")), row(1, "v"));
    blocked.await();
  }
}
