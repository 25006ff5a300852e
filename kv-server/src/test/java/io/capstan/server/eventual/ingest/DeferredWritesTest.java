package io.capstan.server.eventual.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.eventual.merkle.BoundedStampTable;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.replica.WriterThreads;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestLoop;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The results and the durability of deferred writes, in a keyspace with a sync interval. */
@Timeout(120)
class DeferredWritesTest {
  private static final ReplicaKey KEY = ReplicaKey.of(2, ByteString.copyFromUtf8("k"));
  private static final KeyspaceSlice SLICE = new KeyspaceSlice(2, KEY.slice());

  private volatile long arrival = 1;
  private volatile int journalRows;
  private Runnable afterStore = () -> {};
  private final Disk disk = new Disk();
  private final ReplicaWriter writer =
      new ReplicaWriter(
          WriterThreads.start(1),
          disk,
          Ticker.system(),
          keyspace -> false,
          ClosedStamps.none(),
          keyspace -> journalRows,
          new BoundedStampTable(),
          task -> Threads.start("test-worker", task),
          Runnable::run,
          new DiskStalls(),
          1 << 24);
  private final Replica local =
      new ForwardingReplica(
          new LocalReplica(
              writer,
              new SliceRows(disk),
              new Moves()::syncWithin,
              Runnable::run,
              Runnable::run,
              Optional::empty,
              () -> 0)) {
        @Override
        public CompletionStage<Stored> store(ReplicaKey key, Row row) {
          Stored stored = Await.result(super.store(key, row));
          afterStore.run();
          return CompletableFuture.completedFuture(stored);
        }
      };
  private final DeferredWrites replica =
      new DeferredWrites(
          new DeferredRows(
              disk,
              writer,
              local,
              new Moves(),
              IoBudget.UNLIMITED,
              PeerTimeout.of(Duration.ofSeconds(60))),
          ClosedStamps.none(),
          (key, row, sink) -> {
            throw new AssertionError("no row is old without a GC round");
          });

  @AfterEach
  void stop() {
    writer.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void aDeferredWriteIsComparedWithTheRow(int journal) {
    journalRows = journal;
    var unused = Await.result(local.store(KEY, row(5)));
    assertResultsAroundRowFive();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void aDirectWriteIsComparedWithDeferredOnes(int journal) {
    journalRows = journal;
    assertEquals(new Stored(Fate.STORED, false), write(row(5)));
    arrival = Arrivals.NONE;
    assertResultsAroundRowFive();
  }

  @Test
  void deferredVersionsAreComparedWithEachOther() {
    journalRows = 10;
    assertEquals(new Stored(Fate.STORED, false), write(row(5)));
    assertResultsAroundRowFive();
  }

  @Test
  void aWriteToAMergedSliceNeedsNoLookupWhileItsMoveContinues() throws Exception {
    var unused = write(row(5));
    replica.merge(SLICE);
    disk.deferredReads.set(0);

    assertResultsAroundRowFive();

    assertEquals(0, disk.deferredReads.get());
  }

  @Test
  void anEventLoopLeavesTheLookupOfAPackedWriteToAWorker() {
    var unused = write(row(5));
    try (TestLoop loop = new TestLoop()) {
      var results =
          loop.inIteration(() -> replica.storeAll(List.of(new ReplicaWrite(KEY, row(4)))));
      assertEquals(List.of(new Stored(Fate.SUPERSEDED, true)), Await.result(results));
    }
    assertEquals(Optional.empty(), Await.result(local.read(KEY)));
  }

  private void assertResultsAroundRowFive() {
    assertEquals(new Stored(Fate.SUPERSEDED, true), write(Row.tombstone(stamp(4))));
    assertEquals(new Stored(Fate.STORED, true), write(Row.tombstone(stamp(6))));
    assertEquals(new Stored(Fate.STORED, false), write(Row.tombstone(stamp(7))));
  }

  @Test
  void aReopeningDuringTheMergeLosesNoSyncedWrite() throws Exception {
    var unused = write(row(5));
    writer.flush().toCompletableFuture().join();
    afterStore = this::failAndReopen;
    assertThrows(
        ReplicaLostException.class,
        () -> replica.merge(SLICE),
        () -> "the merge left " + Await.result(local.read(KEY)));

    afterStore = () -> {};
    replica.merge(SLICE);

    assertEquals(Optional.of(row(5)), Await.result(replica.read(KEY)));
  }

  private void failAndReopen() {
    disk.isFailing = true;
    var unused = Await.code(writer.flush());
    Await.until("the store is reopened", () -> writer.failure().isEmpty());
  }

  private Stored write(Row row) {
    return Await.result(replica.store(KEY, row));
  }

  private static Row row(int millis) {
    return Row.of(stamp(millis), ByteString.copyFromUtf8("v"));
  }

  private static Stamp stamp(int millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private final class Moves implements Arrivals {
    @Override
    public long id(int slice) {
      return arrival;
    }

    @Override
    public boolean isDropped(int keyspaceIncarnation) {
      return false;
    }

    @Override
    public long purgedMillis(KeyspaceSlice slice) {
      return 0;
    }

    @Override
    public Duration syncWithin(int keyspaceIncarnation) {
      return Duration.ofHours(1);
    }
  }

  /** A store that loses its unsynced writes when it is reopened. */
  private static final class Disk implements RowStore {
    private volatile MemoryRowStore rows = new MemoryRowStore();
    final AtomicInteger deferredReads = new AtomicInteger();
    volatile boolean isFailing;

    @Override
    public byte @Nullable [] get(byte[] key) {
      if (RowKey.Kind.DEFERRED.isKindOf(key)) {
        assertTrue(Threads.mayBlock());
        deferredReads.incrementAndGet();
      }
      return rows.get(key);
    }

    @Override
    public void write(Batch batch) {
      rows.write(batch);
    }

    @Override
    public View snapshot() {
      return rows.snapshot();
    }

    @Override
    public void flush() {
      if (isFailing) {
        throw new StoreException("planted", null);
      }
      rows.flush();
    }

    @Override
    public void reopen() {
      rows = rows.afterCrash();
      isFailing = false;
    }

    @Override
    public void close() {}
  }
}
