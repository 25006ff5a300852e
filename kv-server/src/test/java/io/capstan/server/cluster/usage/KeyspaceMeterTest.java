package io.capstan.server.cluster.usage;

import static io.capstan.server.cluster.usage.StoredKeyspaces.EVENTUAL;
import static io.capstan.server.cluster.usage.StoredKeyspaces.SIBLINGS;
import static io.capstan.server.cluster.usage.StoredKeyspaces.STRONG;
import static io.capstan.server.cluster.usage.StoredKeyspaces.VERSION;
import static io.capstan.server.cluster.usage.StoredKeyspaces.zeros;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.ring.PartKey;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.Staging;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SlicesSize;
import io.capstan.v1.SpaceReport;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyspaceMeterTest {
  private final FakeTimers timers = new FakeTimers();
  private final Queue<Runnable> thread = new ArrayDeque<>();
  private long nowMillis = 1000;
  private StoredKeyspaces stored;
  private KeyspaceMeter meter;

  @BeforeEach
  void open(@TempDir Path directory) {
    stored = new StoredKeyspaces(directory);
    meter =
        new KeyspaceMeter(
            () -> stored.state,
            stored,
            new KeyspaceMeter.Environment(
                timers,
                () -> Instant.ofEpochMilli(nowMillis),
                timers,
                Randoms.seeded(1),
                thread::add,
                Runnable::run));
  }

  @AfterEach
  void close() {
    stored.close();
  }

  @Test
  void aSmallKeyspaceIsExactAfterEveryKindOfChange() {
    assertExact(STRONG, 0, 0);
    long bytes = stored.put(STRONG, "k", 100, i -> zeros(10));
    assertExact(STRONG, 100, bytes);
    stored.put(STRONG, "k", 1, i -> zeros(11));
    assertExact(STRONG, 100, bytes + 1);
    stored.store.write(new RowStore.Batch().delete(storedKey(0)));
    assertExact(STRONG, 99, bytes - 18);
    stored.store.write(new RowStore.Batch().deleteRange(storedKey(0), storedKey(100)));
    assertExact(STRONG, 0, 0);
    try (Staging staging = stored.store.stage()) {
      staging.add(storedKey(0), RowCodec.encode(storedKey(0), zeros(2)));
      staging.finish();
      staging.ingest();
    }
    assertExact(STRONG, 1, 10);
  }

  @Test
  void tombstonesAndRowsThatExpireWithoutAWriteDoNotCount() {
    stored.put(EVENTUAL, "d", 5, i -> Row.tombstone(VERSION));
    stored.put(EVENTUAL, "e", 5, i -> new Row(0, 2000, VERSION, ByteString.EMPTY));
    assertExact(EVENTUAL, 5, 40);
    nowMillis = 2000;
    assertExact(EVENTUAL, 0, 0);
  }

  @Test
  void theLiveValuesOfACrdtCountAsOneRow() {
    var set = new CrdtKey(text("set"), PartKey.Kind.ELEMENT);
    CrdtState.Builder state = CrdtState.newBuilder();
    state.addEntries(CrdtEntry.newBuilder().setId(1).setName(text("one")));
    state.addEntries(CrdtEntry.newBuilder().setId(2).setName(text("old")).setExpiresAtMillis(1));
    stored.put(SIBLINGS, set.row(), CrdtRows.encode(state.build()));
    stored.put(SIBLINGS, PartKey.near(set.key(), set.kind(), text("four"), 9).row(), zeros(0));
    var removed = new CrdtKey(text("removed"), PartKey.Kind.VALUE);
    stored.put(SIBLINGS, removed.row(), CrdtRows.encode(CrdtState.getDefaultInstance()));

    assertExact(SIBLINGS, 1, "set".length() + "one".length() + "four".length());
  }

  @Test
  void aShardThatHasGivenSlicesAwayReportsOnlyTheRest() {
    stored.put(STRONG, "k", 100, i -> zeros(2));
    assertExact(STRONG, 100, 1000);
    stored.holdings.put(STRONG, List.of(new Holding(SliceRanges.between(0, 128), 0, 0, true)));
    long kept =
        IntStream.range(0, 100)
            .filter(i -> KeySlices.of(STRONG, StoredKeyspaces.key("k", i)) < 128)
            .count();
    assertExact(STRONG, kept, kept * 10);
  }

  @Test
  void aLargeKeyspaceKeepsItsFigureThroughAFewWritesButNotThroughMany() {
    long bytes = stored.put(STRONG, "k", 5000, i -> zeros(1000));
    assertExact(STRONG, 5000, bytes);
    stored.put(STRONG, "m", 10, i -> zeros(1000));
    SlicesSize kept = measure(STRONG).get(0);
    assertEquals(5000, kept.getRows());
    assertTrue(kept.getSampled());
    long more = stored.put(STRONG, "m", 1000, i -> zeros(1000));
    assertExact(STRONG, 6000, bytes + more);
  }

  @Test
  void onlyChangesUseUpTheBudgetAndThenTheSizeIsUnknownUntilItRefills() {
    stored.put(STRONG, "k", 3, i -> zeros(1 << 20));
    for (int i = 0; i < 100; i++) {
      assertFalse(measure(STRONG).isEmpty());
    }
    int changes = 0;
    do {
      stored.put(STRONG, "m", 1, i -> zeros(1));
    } while (!measure(STRONG).isEmpty() && ++changes < 200);
    assertTrue(changes > 50 && changes < 100, changes + " changes were measured");
    timers.advance(Duration.ofSeconds(2));
    assertEquals(4, measure(STRONG).get(0).getRows());
  }

  @Test
  void requestsShareOneRoundAndGetNoStaleFigureIfItIsLate() {
    assertExact(STRONG, 0, 0);
    stored.put(STRONG, "k", 1, i -> zeros(1));
    CompletableFuture<SpaceReport> first = meter.measure(false).toCompletableFuture();
    CompletableFuture<SpaceReport> second = meter.measure(false).toCompletableFuture();
    assertEquals(1, thread.size());
    timers.advance(Duration.ofSeconds(1));
    assertEquals(List.of(), sizes(first, STRONG));
    assertEquals(List.of(), sizes(second, STRONG));

    nowMillis += 60_000;
    CompletableFuture<SpaceReport> forLimits = meter.measure(true).toCompletableFuture();
    timers.advance(Duration.ofMinutes(1));
    assertEquals(1, sizes(forLimits, STRONG).size());
    assertEquals(60_000, forLimits.join().getKeyspaces(0).getSizesAgeMillis());
  }

  @Test
  void theDiskFiguresOfUnflushedRowsDoNotDependOnOtherKeyspaces() {
    stored.put(EVENTUAL, "flags", 3, i -> zeros(1 << 20));
    stored.store.space().flushMemtables();
    stored.put(STRONG, "files", 6, i -> zeros(512 << 10));
    stored.put(EVENTUAL, "flags", 2000, i -> zeros(1));

    assertEquals(3 << 20, liveBytes(STRONG), 0.2 * (3 << 20));
    assertEquals(110_000, liveBytes(EVENTUAL), 60_000);
  }

  private double liveBytes(Keyspace keyspace) {
    KeyRange keys = stored.holdings(stored.state).apply(keyspace).get(0).keys(keyspace);
    return (double) stored.store.space().usage(List.of(keys)).liveBytes();
  }

  private static byte[] storedKey(int number) {
    return StoredKeyspaces.storedKey(STRONG, StoredKeyspaces.key("k", number));
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private void assertExact(Keyspace keyspace, long rows, long bytes) {
    SlicesSize.Builder expected = SlicesSize.newBuilder().setRows(rows).setBytes(bytes);
    expected.setSlices(stored.holdings(stored.state).apply(keyspace).get(0).slices());
    assertEquals(List.of(expected.build()), measure(keyspace));
  }

  private List<SlicesSize> measure(Keyspace keyspace) {
    CompletableFuture<SpaceReport> report = meter.measure(false).toCompletableFuture();
    thread.remove().run();
    return sizes(report, keyspace);
  }

  private static List<SlicesSize> sizes(CompletableFuture<SpaceReport> report, Keyspace keyspace) {
    assertTrue(report.isDone());
    return report.join().getKeyspaces(StoredKeyspaces.ALL.indexOf(keyspace)).getSizesList();
  }
}
