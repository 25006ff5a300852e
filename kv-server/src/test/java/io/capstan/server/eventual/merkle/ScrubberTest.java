package io.capstan.server.eventual.merkle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ScrubberTest {
  private static final int BUDGET_BYTES = 64 << 10;
  private static final List<KeyspaceSlice> SLICES =
      IntStream.range(0, 24).mapToObj(slice -> new KeyspaceSlice(2, slice)).toList();
  private static final KeyspaceSlice SLICE = SLICES.get(0);

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong readBytes = new AtomicLong();
  private final List<KeyspaceSlice> repaired = new ArrayList<>();
  private final RowStore store = new MemoryRowStore();
  private final MerkleTrees trees =
      new MerkleTrees(store, nanos::get, new BoundedStampTable(), BUDGET_BYTES);
  private final Scrubber scrubber =
      new Scrubber(
          trees, () -> SLICES, repaired::add, readBytes::addAndGet, nanos::get, Runnable::run);

  private void tickAfter(Duration time) {
    nanos.addAndGet(time.toNanos());
    scrubber.tick();
  }

  @Test
  void scrubsAreSpreadOverTheDayAndCoverEverySlice() {
    TreeRows.insert(trees, SLICE, 0, 1);
    scrubber.tick();
    for (int hour = 1; hour <= 24; hour++) {
      tickAfter(Duration.ofHours(1));

      assertEquals(
          hour,
          trees.table().all().values().stream().filter(live -> live.scannedNanos > 0).count());
    }
  }

  @Test
  void aGrowingSliceIsReadAtMostTwiceInAll() throws InterruptedException {
    for (int rows = 0; rows < 4000; rows += 20) {
      TreeRows.insert(trees, SLICE, rows, rows + 20);
      scrubber.tick();
    }
    assertTrue(trees.find(SLICE).orElseThrow().bits() >= 10);

    AtomicLong sliceBytes = new AtomicLong();
    trees.scrub(SLICE, sliceBytes::addAndGet);
    assertTrue(readBytes.get() <= 2 * sliceBytes.get(), readBytes + " of " + sliceBytes);
  }

  @Test
  void allTreesShareOneBudgetAndAreNotRescannedForBeingFolded() {
    for (KeyspaceSlice slice : SLICES) {
      TreeRows.insert(trees, slice, 0, 600);
      scrubber.tick();
      assertTrue(trees.bytes() <= BUDGET_BYTES);
    }
    readBytes.set(0);
    TreeRows.insert(trees, SLICE, 600, 3000);
    tickAfter(Duration.ofMinutes(1));

    assertEquals(0, readBytes.get());
    TreeRows.assertMatchesStore(trees, store, SLICE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void neitherComparisonsNorWritesWaitForAThrottledScan(boolean hasTree)
      throws InterruptedException {
    TreeRows.insert(trees, SLICE, 0, 100);
    if (hasTree) {
      trees.of(SLICE);
    }
    ExecutorService other = Threads.fixed("test-comparison", 1);
    Supplier<Long> compare =
        () -> {
          TreeRows.insert(trees, SLICE, 100, 110);
          return trees.of(SLICE).total().rows();
        };
    try {
      trees.scrub(
          SLICE,
          bytes -> assertEquals(110, Await.result(CompletableFuture.supplyAsync(compare, other))));
    } finally {
      other.shutdownNow();
    }

    TreeRows.assertMatchesStore(trees, store, SLICE);
  }

  @Test
  void aCorruptSliceIsHandedToRepairAndNotRescannedAtOnce() {
    store.write(
        new RowStore.Batch().put(new ShardKeys(0).row(2, TreeRows.key(0)).toBytes(), new byte[20]));

    tickAfter(Duration.ofMinutes(1));
    tickAfter(Duration.ofMinutes(1));

    assertEquals(List.of(SLICE), repaired);
    assertEquals(SLICES.size() - 1, trees.present().size());
  }
}
