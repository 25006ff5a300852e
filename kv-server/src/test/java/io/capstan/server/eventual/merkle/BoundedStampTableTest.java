package io.capstan.server.eventual.merkle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Randoms;
import io.capstan.server.storage.ShardKeys;
import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BoundedStampTableTest {
  private static final int KEYSPACE = 2;

  /** The entries of 100 segments, each of which has room for 12 buckets. */
  private static final int CAPACITY = 100 * 12 * 8;

  private final BoundedStampTable table = new BoundedStampTable(100 * 4096);

  private static byte[] key(int number) {
    return new ShardKeys(number % 4).row(KEYSPACE, ByteString.copyFromUtf8("k" + number)).toBytes();
  }

  private static RowSummary row(long millis) {
    return new RowSummary(millis, millis % 2 * millis, new SliceSum(1, -millis, millis), 1024);
  }

  private void put(int from, int to, boolean mayEvict) {
    IntStream.range(from, to).forEach(n -> table.put(key(n), row(n), mayEvict));
  }

  private long held(int from, int to) {
    return IntStream.range(from, to).filter(n -> table.get(key(n)) != null).count();
  }

  @Test
  void anEntryIsMissingOrTheLatestOfItsKey() {
    RandomGenerator random = Randoms.seeded(1);
    Map<Integer, RowSummary> model = new HashMap<>();
    int hits = 0;
    for (int step = 0; step < 100_000; step++) {
      int number = random.nextInt(2 * CAPACITY);
      RowSummary found = table.get(key(number));
      if (found != null) {
        assertEquals(model.get(number), found, "step " + step);
        hits++;
      }
      if (random.nextInt(8) == 0) {
        model.remove(number);
        table.remove(key(number));
      } else {
        model.put(number, row(random.nextLong(1L << 47)));
        table.put(key(number), model.get(number), random.nextBoolean());
      }
    }
    assertTrue(hits > 30_000, hits + " hits");
  }

  @Test
  void theTableGrowsWithItsEntriesUpToItsBudget() {
    assertEquals(0, table.arrayBytes().sum());

    put(0, CAPACITY / 2, false);
    assertTrue(held(0, CAPACITY / 2) > 0.98 * CAPACITY / 2);

    put(0, 4 * CAPACITY, true);
    assertEquals((long) CAPACITY * StampSegment.ENTRY_BYTES, table.arrayBytes().sum());
  }

  @Test
  void theBudgetHoldsIfTheCollectorRoundsArraysUpToPowersOfTwo() {
    long budget = 256 * 2600;
    BoundedStampTable full = new BoundedStampTable(budget);

    IntStream.range(0, 20_000).forEach(n -> full.put(key(n), row(n), true));

    long heap = full.arrayBytes().map(bytes -> 2 * Long.highestOneBit(bytes)).sum();
    assertTrue(heap <= budget && heap > 0.99 * budget, heap + " bytes");
  }

  @Test
  void aFullTableEvictsItsOldestRowsButOnlyIfAllowed() {
    put(0, 4 * CAPACITY, false);
    long first = held(0, CAPACITY / 2);
    assertTrue(first > 0.98 * CAPACITY / 2, first + " entries");

    put(4 * CAPACITY, 8 * CAPACITY, true);
    assertEquals(0, held(0, CAPACITY));
    assertEquals(100, held(8 * CAPACITY - 100, 8 * CAPACITY));
  }

  @Test
  void forgettingASliceWithoutEntriesKeepsTheOthers() {
    put(0, 2, false);

    table.forget(slice -> slice.slice() == 2 || slice.keyspaceIncarnation() != KEYSPACE);
    assertEquals(2, held(0, 2));

    table.forget(new KeyspaceSlice(KEYSPACE, 1)::equals);
    assertNull(table.get(key(1)));
  }

  @Test
  void anExpiryThatDoesNotFitRemovesTheEntry() {
    put(0, 1, false);
    assertNotNull(table.get(key(0)));

    table.put(key(0), new RowSummary(1, Long.MAX_VALUE, new SliceSum(1, 2, 3), 1024), true);

    assertNull(table.get(key(0)));
  }

  @Test
  void theLargestValueKeepsItsSize() {
    RowSummary large = new RowSummary(1, 2, new SliceSum(1, 2, 3), 1 << 20);

    table.put(key(0), large, false);

    assertEquals(large, table.get(key(0)));
  }
}
