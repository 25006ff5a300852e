package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.merkle.BoundedStampTable;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.VersionKey;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.cache.CachedRowStore;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Writes that overlap each other and a sync. */
@Timeout(60)
class PartitionedWriterTest {
  private static final int KEYSPACE = 2;
  private static final int JOURNALED_KEYSPACE = 3;
  private static final int JOURNAL_WRITES = 5;
  private static final Duration AT_ONCE = Duration.ZERO;
  private static final Duration LATE = Duration.ofHours(1);

  // Keys of two different partitions.
  private static final byte[] A = key(KEYSPACE, 0);
  private static final byte[] B = key(KEYSPACE, 1);

  private final Set<Integer> dropped = ConcurrentHashMap.newKeySet();
  private final PausingStore disk = new PausingStore();
  private final RowStore store = new CachedRowStore(disk, new BoundedRowCache(4000));
  private final ReplicaWriter writer =
      new ReplicaWriter(
          WriterThreads.start(4),
          store,
          Ticker.system(),
          dropped::contains,
          ClosedStamps.none(),
          keyspace -> keyspace == JOURNALED_KEYSPACE ? JOURNAL_WRITES : 0,
          new BoundedStampTable(),
          Runnable::run,
          Runnable::run,
          new DiskStalls(),
          32 << 20);

  /** A point at which one call waits until the test resumes or fails it. */
  private record Pause(CompletableFuture<Boolean> reached, CompletableFuture<Boolean> resumed) {
    static Pause next(Queue<Pause> calls) {
      Pause pause = new Pause(new CompletableFuture<>(), new CompletableFuture<>());
      calls.add(pause);
      return pause;
    }

    static void pass(Queue<Pause> calls) {
      Pause pause = calls.poll();
      if (pause != null) {
        pause.reached.complete(true);
        if (!pause.resumed.join()) {
          throw new StoreException("planted", null);
        }
      }
    }

    void await() {
      Await.result(reached);
    }

    void resume() {
      resumed.complete(true);
    }

    void fail() {
      resumed.complete(false);
    }
  }

  /** A store whose syncs cover only earlier writes, and whose reopening loses the others. */
  private static final class PausingStore implements RowStore {
    final Queue<Pause> writes = new ConcurrentLinkedQueue<>();
    final Queue<Pause> syncs = new ConcurrentLinkedQueue<>();
    final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    final AtomicInteger gets = new AtomicInteger();
    volatile MemoryRowStore rows = new MemoryRowStore();

    @Override
    public byte @Nullable [] get(byte[] key) {
      gets.incrementAndGet();
      return rows.get(key);
    }

    @Override
    public void write(Batch batch) {
      threads.add(Thread.currentThread());
      Pause.pass(writes);
      rows.write(batch);
    }

    @Override
    public void flush() {
      threads.add(Thread.currentThread());
      Runnable persist = rows.prepareFlush();
      Pause.pass(syncs);
      persist.run();
    }

    @Override
    public void reopen() {
      rows = rows.afterCrash();
    }

    @Override
    public View snapshot() {
      return rows.snapshot();
    }

    @Override
    public void close() {}
  }

  @AfterEach
  void close() {
    writer.close();
  }

  private static byte[] key(int keyspace, int slice) {
    return new ReplicaKey(keyspace, slice, ByteString.copyFromUtf8("k" + slice)).toBytes();
  }

  private static byte[] hint(int number) {
    return new RowKey(RowKey.Kind.HINT, 0, 0, ByteString.copyFromUtf8("\2n2k" + number)).toBytes();
  }

  private CompletableFuture<Stored> put(byte[] key, long millis, Duration syncWithin) {
    Row row =
        Row.of(
            new Stamp(HybridTime.ofMillis(millis), millis, 0, 0),
            ByteString.copyFromUtf8("v" + millis));
    return writer.store(key, row, syncWithin).toCompletableFuture();
  }

  private static long millis(RowStore rows, byte[] key) {
    byte[] value = rows.get(key);
    return value == null ? 0 : LastWriteWins.stamp(RowCodec.decode(key, value)).time().millis();
  }

  private long durable(byte[] key) {
    return millis(disk.rows.afterCrash(), key);
  }

  /** Waits until a row is written and its turn has ended. */
  private void awaitWritten(byte[] key, long millis) {
    Await.until("the row is written", () -> millis(disk, key) == millis);
    Await.result(writer.exclusively(RowKey.shardOf(key), () -> {}));
  }

  private CompletableFuture<Stored> putUntil(Pause pause, byte[] key, Duration syncWithin) {
    CompletableFuture<Stored> put = put(key, 1, syncWithin);
    pause.await();
    return put;
  }

  @Test
  void aLonePutIsWrittenAndSyncedOnOneThread() {
    disk.threads.clear();

    Await.result(put(A, 1, AT_ONCE));

    assertEquals(1, disk.threads.size());
  }

  @Test
  void eachRowIsLookedUpOnce() {
    disk.gets.set(0);

    // Hints bypass the row cache.
    Flushes.after(() ->
        IntStream.range(0, 100).forEach(i -> Futures.reportFailure(put(hint(i), 1, AT_ONCE))));
    Await.result(writer.flush());

    assertEquals(100, disk.gets.get());
  }

  @Test
  void rowsWrittenDuringASyncShareTheNextOne() {
    Pause firstSync = Pause.next(disk.syncs);
    Pause secondSync = Pause.next(disk.syncs);
    Pause thirdSync = Pause.next(disk.syncs);
    var first = putUntil(firstSync, A, AT_ONCE);
    var sameKey = put(A, 2, AT_ONCE);
    var otherPartition = put(B, 2, AT_ONCE);
    awaitWritten(A, 2);
    awaitWritten(B, 2);
    var read = writer.unsynced().once("row", 1, Stream.of(A)).toCompletableFuture();
    var digest = writer.unsynced().onceAll("digest").toCompletableFuture();
    List<CompletableFuture<?>> waiting = List.of(sameKey, otherPartition, read, digest);

    firstSync.resume();
    Await.result(first);
    secondSync.await();

    assertEquals(1, durable(A));
    assertTrue(writer.unsynced().contains(A));
    assertTrue(waiting.stream().noneMatch(CompletableFuture::isDone));
    secondSync.resume();
    waiting.forEach(CompletableFuture::join);
    thirdSync.resume();
    assertEquals(List.of(2L, 2L), List.of(durable(A), durable(B)));
  }

  @Test
  void aHungSyncIsReportedAndDelaysWritesThatHaveASyncInterval() {
    Pause sync = Pause.next(disk.syncs);
    var unused = putUntil(sync, A, AT_ONCE);
    var deferred = put(B, 1, LATE);
    awaitWritten(B, 1);
    IntStream.range(0, 10).forEach(i -> writer.stalls().sample(DiskStalls.LIMIT.toNanos()));

    assertTrue(writer.stalls().isStalled());
    assertFalse(deferred.isDone());
    sync.resume();
    Await.result(deferred);
  }

  @Test
  void aSlowPartitionDelaysOnlyItsOwnSlicesAndAFlush() {
    Pause write = Pause.next(disk.writes);
    var unused = putUntil(write, A, LATE);
    var flushed = writer.flush().thenApply(done -> durable(A));
    var exclusive = writer.exclusively(0, () -> {}).thenApply(done -> millis(disk, A));

    Await.result(put(B, 1, AT_ONCE));
    write.resume();

    assertEquals(1, Await.result(flushed));
    assertEquals(1, Await.result(exclusive));
  }

  @Test
  void aDroppedKeyspaceIsDeletedAfterTheBatchThatIsBeingWritten() {
    Pause write = Pause.next(disk.writes);
    var admitted = putUntil(write, B, AT_ONCE);
    dropped.add(KEYSPACE);
    writer.removeDropped();
    var later = writer.removeSlice(9);

    write.resume();
    Await.result(admitted);
    Await.result(later);

    assertNull(store.get(B));
  }

  @Test
  void aFailedSyncAlsoFailsTheBatchesThatOverlapIt() {
    Pause sync = Pause.next(disk.syncs);
    var covered = putUntil(sync, A, AT_ONCE);
    var written = put(A, 2, AT_ONCE);
    awaitWritten(A, 2);
    Pause write = Pause.next(disk.writes);
    var writing = putUntil(write, B, AT_ONCE);

    sync.fail();
    assertEquals(Failure.REPLICA_FAILED, Await.code(written));
    write.resume();

    assertEquals(Failure.REPLICA_FAILED, Await.code(covered));
    assertEquals(Failure.REPLICA_FAILED, Await.code(writing));
    Await.until("the store is reopened", () -> writer.failure().isEmpty());
    assertNull(store.get(B));
    Await.result(put(B, 1, AT_ONCE));
    assertEquals(1, durable(B));
  }

  @Test
  void aRepairDoesNotSyncAStoreWhoseSyncHasFailed() {
    Pause.next(disk.syncs).fail();
    assertEquals(Failure.REPLICA_FAILED, Await.code(put(A, 1, AT_ONCE)));

    Await.result(writer.salvage(lost -> {}).handle((done, unsupported) -> true));

    assertEquals(0, durable(A));
  }

  @Test
  void closeWritesAndSyncsAllPartitions() {
    var puts =
        IntStream.range(0, 20).mapToObj(slice -> put(key(KEYSPACE, slice), 1, AT_ONCE)).toList();

    writer.close();

    puts.forEach(Await::result);
    IntStream.range(0, 20).forEach(slice -> assertEquals(1, durable(key(KEYSPACE, slice))));
    assertEquals(Failure.UNAVAILABLE, Await.code(writer.exclusively(0, () -> {})));
    assertEquals(Failure.UNAVAILABLE, Await.code(writer.removeSlice(0)));
  }

  @Test
  void concurrentBatchesKeepTheCacheTreesJournalAndHintTotalsExact() {
    int slices = 16;
    IntStream.range(0, slices)
        .forEach(slice -> writer.trees().of(new KeyspaceSlice(KEYSPACE, slice)));
    List<CompletableFuture<?>> puts = new ArrayList<>();
    for (int i = 1; i <= 2000; i++) {
      long stamp = i;
      byte[] key = key(KEYSPACE, i % slices);
      puts.add(
          put(key, i, AT_ONCE)
              .thenAccept(stored -> assertTrue(!stored.superseded() && durable(key) >= stamp)));
      puts.add(put(key(JOURNALED_KEYSPACE, i % slices), i, LATE));
      puts.add(put(hint(i % 10), i, LATE));
      assertTrue(millis(disk, key) <= millis(store, key), "the cache is never behind");
      if (i % 200 == 0) {
        puts.add(writer.removeSlice(slices).toCompletableFuture());
      }
    }
    puts.forEach(CompletableFuture::join);

    for (int slice = 0; slice < slices; slice++) {
      KeyspaceSlice each = new KeyspaceSlice(KEYSPACE, slice);
      assertEquals(
          new MerkleTrees(disk, Ticker.system()).of(each).total(), writer.trees().of(each).total());
    }
    assertEquals(10, writer.hints().of("n2").rows());
    assertEquals(HintTotals.of(disk).all(), writer.hints().all());
    RowKey journal = VersionKey.prefix(JOURNALED_KEYSPACE, ByteString.EMPTY);
    try (RowStore.View view = disk.snapshot()) {
      assertEquals(
          JOURNAL_WRITES,
          view.scan(
                  journal.toBytes(),
                  journal.toPrefixEndBytes(),
                  new RowStore.PageLimit(100, 1 << 20))
              .size());
    }
  }
}
