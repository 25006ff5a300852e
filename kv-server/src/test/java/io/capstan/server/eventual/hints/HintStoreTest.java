package io.capstan.server.eventual.hints;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.BoundedStampTable;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.TestWriters;
import io.capstan.server.eventual.replica.WriterThreads;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.storage.rocksdb.CrashedRocks;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The storage, accounting and delivery of hints, including under disk failures. */
@Timeout(60)
class HintStoreTest {
  private final ManualScheduler timers = new ManualScheduler();
  private final AtomicLong clockMillis = new AtomicLong();
  private FaultyRowStore store = new FaultyRowStore(new MemoryRowStore());
  private ReplicaWriter writer = start();
  private HintStore hints = hints();

  @AfterEach
  void close() {
    timers.shutdownNow();
    writer.close();
    store.close();
  }

  private ReplicaWriter start() {
    return TestWriters.start(store, Ticker.system(), incarnation -> false, Runnable::run, 8 << 20);
  }

  private HintStore hints() {
    return new HintStore(store, writer, 2000, 8 << 20, () -> true);
  }

  private HintDelivery delivery(String node, Replica replica) {
    return new HintDelivery(
        hints,
        name -> Optional.of(replica).filter(r -> name.equals(node)),
        clockMillis::get,
        Runnable::run,
        timers);
  }

  private void useRocks(Path directory) {
    writer.close();
    store.close();
    store = new FaultyRowStore(RocksRowStore.open(directory, RocksOptions.EVENTUAL));
    writer = start();
    hints = hints();
  }

  private void restart() {
    writer.close();
    writer = start();
    hints = hints();
  }

  private static ReplicaKey key(String key) {
    return new ReplicaKey(2, 7, ByteString.copyFromUtf8(key));
  }

  private static Row row(long millis) {
    return Row.of(new Stamp(HybridTime.ofMillis(millis), 0, 0, 0), ByteString.copyFromUtf8("v"));
  }

  private void keep(String node, String... keys) {
    long before = hints.total();
    for (String key : keys) {
      hints.keep(node, key(key), row(1));
    }
    Await.until("the hints are stored", () -> hints.total() == before + keys.length);
  }

  private void keep(String key, int flags, long expiryMillis, int bytes) {
    long before = hints.total();
    ByteString value = ByteString.copyFrom(new byte[bytes]);
    hints.keep("n2", key(key), new Row(flags, expiryMillis, row(1).version(), value));
    Await.until("the hint is stored", () -> hints.total() == before + 1);
  }

  /** Repeats delivery rounds, because a round skips a target whose last one has not finished. */
  private void tickUntil(String what, BooleanSupplier condition) {
    Await.until(
        what,
        () -> {
          timers.tick();
          return condition.getAsBoolean();
        });
  }

  @Test
  void oneRoundDeliversAllPagesOfLargeValues() {
    int oneRowPerPage = (1 << 20) - 40;
    IntStream.range(0, 4).forEach(i -> keep("key " + i, 0, 0, oneRowPerPage));
    try (FakeReplica n2 = new FakeReplica();
        HintDelivery delivery = delivery("n2", n2)) {
      timers.tick();
      Await.until("all are delivered", () -> hints.total() == 0);
      assertTrue(n2.held(key("key 3")).isPresent(), delivery::toString);
    }
  }

  @Test
  void aPageThatARegionRefusesDoesNotBlockTheNext() {
    keep("first", 0, 0, 4 << 20);
    keep("n2", "second");
    try (FakeReplica region = new FakeReplica().distant(70);
        HintDelivery delivery =
            delivery(
                "n2",
                new ForwardingReplica(region) {
                  @Override
                  public boolean hasRoomFor(Row row) {
                    return row.payload().size() == 1;
                  }
                })) {
      tickUntil("the second is delivered", () -> hints.total() == 1);
      assertTrue(region.held(key("second")).isPresent(), delivery::toString);
    }
  }

  @Test
  void eachPageStartsAfterThePreviousOne() {
    keep("n2", IntStream.range(0, 1500).mapToObj(i -> "key " + i).toArray(String[]::new));
    int before = store.scanStarts().size();
    try (FakeReplica n2 = new FakeReplica();
        HintDelivery delivery = delivery("n2", n2)) {
      timers.tick();
      Await.until("all are delivered", () -> hints.total() == 0);
      long starts = store.scanStarts().stream().skip(before).distinct().count();
      assertEquals(3, starts, delivery::toString);
    }
  }

  @Test
  void expiredPlainValuesAreDeletedWhileTheTargetIsDown() {
    keep("early", 0, 1000, 1);
    keep("late", 0, 60_000, 1);
    keep("never", 0, 0, 1);
    keep("other flag", 0x80, 1000, 1);
    restart();
    try (FakeReplica n2 = new FakeReplica().outOfReach(true);
        HintDelivery delivery = delivery("n2", n2)) {
      clockMillis.set(1000);
      timers.tick();
      Await.until("the first is deleted", () -> hints.total() == 3);
      Await.until(
          "the second is deleted",
          () -> {
            clockMillis.addAndGet(60_000);
            timers.tick();
            return hints.total() == 2;
          });
      assertEquals(
          List.of(key("never"), key("other flag")),
          hints.firstPage("n2", 10).stream().map(HintStore.Hint::key).toList(),
          delivery::toString);
    }
  }

  @Test
  void anExpiredValueIsNotSent() {
    keep("expired", 0, 1000, 1);
    keep("live", 0, 1001, 1);
    clockMillis.set(1000);
    try (FakeReplica n2 = new FakeReplica();
        HintDelivery delivery = delivery("n2", n2)) {
      timers.tick();
      Await.until("no hint remains", () -> hints.total() == 0);
      assertTrue(n2.held(key("live")).isPresent());
      assertEquals(Optional.empty(), n2.held(key("expired")), delivery::toString);
    }
  }

  @Test
  void corruptHintsAreDiscardedAndLaterOnesDelivered() {
    keep("n2", "a", "b");
    keep("n3", "a");
    store.damage(HintStore.diskKey("n2", key("a")));
    try (FakeReplica n2 = new FakeReplica();
        HintDelivery delivery = delivery("n2", n2)) {
      timers.tick();
      Await.until("the hints are discarded", () -> hints.pending().equals(Map.of("n3", 1L)));
      assertEquals(Optional.empty(), n2.held(key("b")), delivery::toString);
      keep("n2", "c");
      tickUntil("a later one is delivered", () -> n2.held(key("c")).isPresent());
    }
  }

  @Test
  void aCorruptRocksDbBlockDoesNotStopHintedHandoff(@TempDir Path directory) throws Exception {
    useRocks(directory.resolve("rows"));
    keep("n2", IntStream.range(0, 300).mapToObj(i -> "key " + i).toArray(String[]::new));
    writer.close();
    store.close();
    // Reopening flushes the write-ahead log to an SST file.
    RocksRowStore.open(directory.resolve("rows"), RocksOptions.EVENTUAL).close();
    CrashedRocks.damageTables(directory.resolve("rows"));
    useRocks(directory.resolve("rows"));
    assertEquals(300, hints.total());
    try (FakeReplica n2 = new FakeReplica();
        HintDelivery delivery = delivery("n2", n2)) {
      timers.tick();
      Await.until("the hints are discarded", () -> hints.total() == 0);
      assertEquals(0, hints.totalBytes(), delivery::toString);
      keep("n2", "later");
      tickUntil("a later one is delivered", () -> n2.held(key("later")).isPresent());
    }
  }

  @Test
  void nothingIsDeliveredWhileTheLocalDiskFails() {
    keep("n2", "a");
    try (FakeReplica n2 = new FakeReplica();
        HintDelivery delivery = delivery("n2", n2)) {
      store.failFlushes(true);
      hints.keep("n2", key("b"), row(1));
      Await.until("the disk has failed", () -> writer.failure().isPresent());
      timers.tick();
      assertEquals(Optional.empty(), n2.held(key("a")), delivery::toString);
      store.failFlushes(false);
      Await.until("the disk has recovered", () -> writer.failure().isEmpty());
      tickUntil("the hint is delivered", () -> n2.held(key("a")).isPresent());
    }
  }

  @Test
  void withAConflictJournalEachWriteKeepsItsHintAndSeenVersion() {
    writer.close();
    writer =
        new ReplicaWriter(
            WriterThreads.start(2),
            store,
            Ticker.system(),
            incarnation -> false,
            ClosedStamps.none(),
            incarnation -> 100,
            new BoundedStampTable(),
            Runnable::run,
            Runnable::run,
            new DiskStalls(),
            32 << 20);
    hints = hints();
    Stamp first = new Stamp(HybridTime.ofMillis(1), 0, 0, 0);
    List<Row> writes = List.of(row(1), row(2).withSeen(first), row(3));
    writes.forEach(row -> hints.keep("n2", key("k"), row));
    hints.keep("n2", key("k"), writes.get(1));
    Await.until("the hints are stored", () -> hints.total() == 3);
    List<HintStore.Hint> kept = hints.firstPage("n2", 10);
    assertEquals(writes, kept.stream().map(HintStore.Hint::row).toList());
    kept.forEach(hint -> assertEquals(key("k").key(), hint.key().key()));
    kept.forEach(hint -> Await.result(hints.delivered("n2", hint)));
    assertEquals(0, hints.total());
  }

  @Test
  void aRecountAtStartupYieldsTheSameByteTotal() {
    keep("n2", "a", "b");
    long bytes = hints.totalBytes();
    HintStore.invalidateTotals(store);
    restart();
    assertEquals(bytes, hints.totalBytes());
  }

  @Test
  void unreadableTotalsAreRecountedAtStartup() {
    keep("n2", "a", "b");
    RowKey counted = new RowKey(Kind.HINT_TOTAL, 0, 0, ByteString.copyFrom(new byte[1]));
    store.refuseToRead(counted.toBytes());
    restart();
    assertEquals(2, hints.total());
    restart();
    assertEquals(2, hints.total());
  }

  @Test
  void hintsForOtherRegionsLeaveTheWritersQueueToLocalWrites() {
    List<String> dropped = new ArrayList<>();
    hints.observe(
        new DistantHints() {
          @Override
          public boolean isDistant(String target) {
            return true;
          }

          @Override
          public void dropped(String target) {
            dropped.add(target);
          }
        });
    Row large = Row.of(row(1).version(), ByteString.copyFrom(new byte[1 << 20]));
    List<CompletionStage<Stored>> local = new ArrayList<>();

    // The writer starts only after the series, so everything queues up.
    Flushes.after(() -> {
      IntStream.range(0, 20).forEach(i -> hints.keep("region us", key("key " + i), large));
      local.add(writer.store(key("local").toBytes(), large, Duration.ZERO));
    });

    assertFalse(Await.result(local.get(0)).superseded());
    assertEquals(18, dropped.size());
  }
}
