package io.capstan.server.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.Staging;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Scans over long runs of tombstones, which an open view keeps from being compacted. */
class DeletedRunsTest {
  private static final int ROWS = 5000;
  private static final int ZERO = 200_000;
  private static final int SKIPS_MAX = 300;
  private static final ShardKeys KEYS = new ShardKeys(0);
  private static final RowKey PREFIX = KEYS.row(1, ByteString.EMPTY);
  private static final KeyRange ALL = KeyRange.of(PREFIX);
  private static final byte[] VALUE = {1};

  @TempDir Path directory;
  private RocksRowStore store;

  @BeforeEach
  void fillAndOpenView() {
    store = RocksRowStore.open(directory.resolve("store"), RocksOptions.STRONG);
    store.write(puts(0, ROWS));
    var unused = store.snapshot();
  }

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @EnumSource(ScanOrder.class)
  void onlyTheFirstScanStepsOverDeletedRows(ScanOrder order) {
    store.write(deletes(0, ROWS / 2));
    store.flush();
    store.write(deletes(ROWS / 2 + 1, ROWS));
    assertEquals(List.of(ROWS / 2), scan(order, 10));

    assertCheap(2, () -> assertEquals(List.of(ROWS / 2), scan(order, 10)));
  }

  /** Each step also reads a view that is a few steps old, as a transaction's scan does. */
  @ParameterizedTest
  @EnumSource(ScanOrder.class)
  void theHeadOfAQueueStaysCheapWhileItsTailGrows(ScanOrder order) {
    int step = order == ScanOrder.FORWARD ? 1 : -1;
    int first = step > 0 ? ROWS - 3 : 2;
    store.write(step > 0 ? deletes(0, first) : deletes(first + 1, ROWS));
    assertEquals(List.of(first), scan(order, 1));
    List<View> views = new ArrayList<>();

    for (int i = 0; i < 700; i++) {
      int head = first + i * step;
      views.add(store.snapshot());
      assertCheap(1, () -> assertEquals(List.of(head), scan(order, 1)));
      View older = views.get(Math.max(0, i - 20));
      assertCheap(1, () -> scan(older, ALL, order, 1));
      store.write(new Batch().delete(key(head)).put(key(head + 3 * step), VALUE));
    }
  }

  @Test
  void rowsThatComeAndGoWithinADeletedRunCostLittle() {
    deleteAllAndScan();
    for (int i = 0; i < 600; i++) {
      int row = i * 7919 % ROWS;
      store.write(puts(row, row + 1));
      assertCheap(2, () -> assertEquals(List.of(row), scan(ScanOrder.FORWARD, 2)));
      store.write(deletes(row, row + 1));
      assertCheap(1, () -> assertEquals(List.of(), scan(ScanOrder.REVERSE, 2)));
    }
  }

  @Test
  void theFirstScanFindsMostOfALongDeletionKnown() {
    store.write(puts(ROWS, 4 * ROWS));
    for (int from = 0; from < 4 * ROWS; from += 500) {
      store.write(deletes(from, from + 500));
    }
    assertCheap(10, () -> assertEquals(List.of(), scan(ScanOrder.FORWARD, 1)));
  }

  @Test
  void theFirstQueryFindsMostOfALongRunOfDeletedIndexEntriesKnown() {
    List<byte[]> entries =
        IntStream.range(0, 4 * ROWS)
            .mapToObj(i -> KEYS.index(1, ByteString.copyFromUtf8("" + (ZERO + i))).toBytes())
            .toList();
    Batch puts = new Batch();
    entries.forEach(entry -> puts.put(entry, VALUE));
    store.write(puts);
    var unused = store.snapshot();
    for (int from = 0; from < entries.size(); from += 500) {
      Batch deletes = new Batch();
      entries.subList(from, from + 500).forEach(deletes::delete);
      store.write(deletes);
    }
    try (View view = store.snapshot()) {
      KeyRange all = KeyRange.of(KEYS.indexes(1));
      assertCheap(10, () -> assertEquals(List.of(), scan(view, all, ScanOrder.FORWARD, 1)));
    }
  }

  @Test
  void aDurablePutAppears() {
    deleteAllAndScan();
    store.putDurably(key(2000), VALUE);
    assertEquals(List.of(2000), scan(ScanOrder.FORWARD, 1));
  }

  @Test
  void anIngestedRowAppears() {
    deleteAllAndScan();
    try (Staging staging = store.stage()) {
      staging.add(key(2000), VALUE);
      staging.finish();
      staging.ingest();
    }
    assertEquals(List.of(2000), scan(ScanOrder.FORWARD, 1));
  }

  @Test
  void aRowOfAnInstalledSnapshotAppears(@TempDir Path staged) {
    deleteAllAndScan();
    try (StagedRows rows = new StagedRows(staged)) {
      rows.add(key(2000), VALUE);
      rows.finish();
    }
    store.replace(List.of(PREFIX), staged);
    store.write(puts(0, 1000));
    store.write(deletes(0, 1000));
    assertEquals(List.of(2000), scan(ScanOrder.FORWARD, 1));
  }

  /** The generator runs after the batch's put has been declared, and before it is visible. */
  @Test
  void aPutThatIsInFlightDuringTheFirstScansAppears() {
    store.write(deletes(0, 1000)); // too few to be probed
    store.write(
        puts(500, 501)
            .generate(changes -> {
              assertEquals(List.of(1000), scan(ScanOrder.FORWARD, 1));
              assertEquals(List.of(1000), scan(ScanOrder.FORWARD, 1));
            }));
    assertEquals(List.of(500), scan(ScanOrder.FORWARD, 1));
  }

  @Test
  void viewsOfAnyAgeMatchAStoreWithoutTombstones() {
    Random random = new Random(1);
    RowStore model = new MemoryRowStore();
    model.write(puts(0, ROWS));
    List<List<View>> views = new ArrayList<>();
    for (int step = 0; step < 400; step++) {
      int from = random.nextInt(ROWS);
      Batch batch = step % 5 == 0 ? deletes(from, from + 400) : puts(from, from + 1);
      List.of(store, model).forEach(each -> each.write(batch));
      views.add(List.of(store.snapshot(), model.snapshot()));
      for (List<View> pair : List.of(views.get(step), views.get(random.nextInt(step + 1)))) {
        KeyRange range = new KeyRange(key(random.nextInt(3000)), key(2000 + random.nextInt(4000)));
        ScanOrder order = random.nextBoolean() ? ScanOrder.FORWARD : ScanOrder.REVERSE;
        int rows = 1 + random.nextInt(60);
        assertEquals(
            scan(pair.get(1), range, order, rows),
            scan(pair.get(0), range, order, rows),
            "seed 1, step " + step);
      }
    }
  }

  @Test
  void theMemoryIsBoundedAndAGapInUseSurvives() {
    EmptyRanges ranges = new EmptyRanges();
    var view = new EmptyRanges.Position(0, 1);
    ranges.foundEmpty(ALL, view);
    KeyRange used = new KeyRange(ALL.from(), key(0));
    try (EmptyRanges.Write write = ranges.beginWrite()) {
      for (int i = 0; i < 2000; i++) {
        write.puts(KEYS.row(1, ByteString.copyFromUtf8(ZERO + i + "x".repeat(4000))).toBytes());
        KeyRange unknown = ranges.firstUnknown(used, ScanOrder.FORWARD, view);
        assertTrue(Arrays.compareUnsigned(unknown.from(), unknown.to()) >= 0);
      }
    }
    assertTrue(ranges.bytes() <= EmptyRanges.BYTES_MAX);
  }

  private void deleteAllAndScan() {
    store.write(deletes(0, ROWS));
    assertEquals(List.of(), scan(ScanOrder.FORWARD, 1));
  }

  private void assertCheap(int runs, Runnable scan) {
    long skipped = new RocksProbe(store).skippedTombstones(scan);
    assertTrue(skipped <= (long) runs * SKIPS_MAX, skipped + " tombstones were skipped");
  }

  private List<Integer> scan(ScanOrder order, int rows) {
    try (View view = store.snapshot()) {
      return scan(view, ALL, order, rows);
    }
  }

  private static List<Integer> scan(View view, KeyRange range, ScanOrder order, int rows) {
    return view.scan(range.from(), range.to(), order, new PageLimit(rows, 1 << 20)).stream()
        .map(entry -> Integer.parseInt(RowKey.parse(entry.key()).rest().toString(UTF_8)) - ZERO)
        .toList();
  }

  private static Batch puts(int from, int to) {
    Batch batch = new Batch();
    IntStream.range(from, to).forEach(row -> batch.put(key(row), VALUE));
    return batch;
  }

  private static Batch deletes(int from, int to) {
    Batch batch = new Batch();
    IntStream.range(from, to).forEach(row -> batch.delete(key(row)));
    return batch;
  }

  private static byte[] key(int row) {
    return KEYS.row(1, ByteString.copyFromUtf8(Integer.toString(ZERO + row))).toBytes();
  }
}
