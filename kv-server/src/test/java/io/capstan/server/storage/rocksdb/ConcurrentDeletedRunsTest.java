package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.Staging;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Scans that learn empty ranges while other threads write. A scan must agree with the gets of its
 * view, which never consult those ranges.
 */
class ConcurrentDeletedRunsTest {
  private static final int ROWS = 500;
  private static final int THREADS = 4;
  private static final int STEPS = 100;
  private static final ShardKeys KEYS = new ShardKeys(0);
  private static final byte[] VALUE = {1};

  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private RocksRowStore store;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = RocksRowStore.open(directory.resolve("store"), RocksOptions.STRONG);
    var unused = store.snapshot();
    store.write(deletes(0, ROWS));
  }

  @AfterEach
  void close() {
    threads.shutdown();
    store.close();
  }

  @Test
  void scansAgreeWithGets() {
    List<CompletableFuture<Boolean>> runs =
        IntStream.range(0, THREADS)
            .mapToObj(seed -> CompletableFuture.supplyAsync(() -> run(seed), threads))
            .toList();
    runs.forEach(run -> assertTrue(Await.result(run)));
  }

  /** Returns true if the store knew an empty range at some point. */
  private boolean run(int seed) {
    Random random = new Random(seed);
    List<View> views = new ArrayList<>();
    boolean learned = false;
    for (int step = 0; step < STEPS; step++) {
      String where = "seed %d, step %d".formatted(seed, step);
      change(random, () -> compareLatest(random, where));
      views.add(store.snapshot());
      compare(views.get(step), random, where);
      compare(views.get(Math.max(0, step - random.nextInt(30))), random, where);
      learned |= store.whileOpen(open -> open.emptyRanges().bytes()) > 0;
    }
    return learned;
  }

  private void change(Random random, Runnable whileInFlight) {
    int row = random.nextInt(ROWS);
    switch (random.nextInt(40)) {
      case 0 -> ingest(row);
      case 1 -> store.flush();
      case 2 -> store.write(new Batch().deleteRange(key(row), key(row + 50)));
      case 3, 4, 5 -> store.write(deletes(row - 150, row + 150).put(key(row), VALUE));
      case 6, 7 -> store.write(new Batch().put(key(row), VALUE).delete(key(row)));
      default -> store.write(new Batch().put(key(row), VALUE).generate(x -> whileInFlight.run()));
    }
  }

  private synchronized void ingest(int row) {
    try (Staging staging = store.stage()) {
      staging.add(key(row), VALUE);
      staging.finish();
      staging.ingest();
    }
  }

  private void compareLatest(Random random, String where) {
    try (View view = store.snapshot()) {
      compare(view, random, where);
    }
  }

  /** Reads a range alone, or twice in one call, which shares an iterator. */
  private static void compare(View view, Random random, String where) {
    int from = random.nextInt(ROWS / 2);
    int to = ROWS - random.nextInt(ROWS / 2);
    boolean forward = random.nextBoolean();
    int limit = 1 + random.nextInt(20);
    List<RowKey> expected =
        IntStream.range(from, to)
            .mapToObj(i -> key(forward ? i : from + to - 1 - i))
            .filter(key -> view.get(key) != null)
            .limit(limit)
            .map(RowKey::parse)
            .toList();
    KeyRange range = new KeyRange(key(from), key(to));
    for (var page :
        view.scanEach(
            random.nextBoolean() ? List.of(range) : List.of(range, range),
            forward ? ScanOrder.FORWARD : ScanOrder.REVERSE,
            new PageLimit(limit, 1 << 20),
            VALUE.length)) {
      assertEquals(
          expected, page.entries().stream().map(row -> RowKey.parse(row.key())).toList(), where);
    }
  }

  private static Batch deletes(int from, int to) {
    Batch batch = new Batch();
    IntStream.range(from, to).forEach(row -> batch.delete(key(row)));
    return batch;
  }

  /** Each odd row's key is the immediate successor of the previous one, and so bounds its gaps. */
  private static byte[] key(int row) {
    int number = 10_000 + row;
    return KEYS.row(1, ByteString.copyFromUtf8(number / 2 + "\0".repeat(number % 2))).toBytes();
  }
}
