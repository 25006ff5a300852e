package io.capstan.server.strong.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.server.core.Commands;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksProbe;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The cost of finding due rows, and their selection, which all releases must agree on. */
class ExpiryIndexTest {
  private static final ShardKeys KEYS = Replica.KEYS;

  private final ExpiryIndex index = ExpiryIndex.empty(KEYS);

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aLookupDoesNotRevisitEarlierTombstones(int millisApart, @TempDir Path directory) {
    int rows = 2000;
    try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.STRONG)) {
      for (int i = 0; i < rows; i++) {
        add(store, 1, 1 + (long) i * millisApart, "k" + i);
      }
      long skipped =
          new RocksProbe(store)
              .skippedTombstones(() -> {
                for (int now = 10; now <= rows; now += 10) {
                  assertEquals(10, expire(store, now, 10).size());
                }
              });
      assertTrue(skipped <= 2L * rows, skipped + " tombstones were skipped");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void theDueEntriesAreThoseOfAScanFromTheStart(long seed) {
    Random random = new Random(seed);
    RowStore store = new MemoryRowStore();
    for (long now = 10; now < 1000; now += random.nextInt(3)) {
      for (int i = random.nextInt(5);
          i > 0;
          i--) { // Migrations can add rows that have already expired.
        add(store, random.nextInt(3), now - 5 + random.nextInt(20), "k" + random.nextInt(9));
      }
      int max = 1 + random.nextInt(4);
      assertEquals(
          due(store, now).stream().limit(max).toList(), expire(store, now, max), "seed " + seed);
    }
  }

  @Test
  void anEntryThatWasTakenButKeptIsFoundAgain() {
    RowStore store = new MemoryRowStore();
    add(store, 1, 5, "imported again");
    add(store, 1, 9, "later");
    assertEquals(1, index.takeDue(store, 5, 10, key -> false).size());
    assertEquals(2, index.takeDue(store, 9, 10, key -> false).size());
  }

  @Test
  void aLookupEndsWithTheEntryThatReachesFourMebibytes() {
    RowStore store = new MemoryRowStore();
    int overhead = KEYS.expiry(1, 5, ByteString.EMPTY).toBytes().length;
    for (int i = 1000; i < 2030; i++) {
      add(store, 1, 5, i + "k".repeat(4092 - overhead));
    }
    add(store, 1, 9, "later");
    assertEquals(1024, expire(store, 5, 2000).size());
    assertEquals(6, expire(store, 5, 2000).size());
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 160"})
  void expiredRowsAreReadOnlyAfterARestart(boolean restarted, int reads, @TempDir Path directory) {
    try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.STRONG)) {
      Replica writer = new Replica(store);
      writer.apply(expiringPuts(1000, "old"));
      Replica replica = restarted ? new Replica(store) : writer;
      replica.apply(Commands.entry(1001, Commands.openSession())); // fills a flushed memtable
      assertEquals(
          160 + reads,
          new RocksProbe(store).memtableLookups(() -> replica.apply(expiringPuts(2000, "new"))));
      assertEquals(160, replica.digest().rows());
    }
  }

  @Test
  void anEntryWithoutARowStopsARestartedReplica() {
    RowStore store = new MemoryRowStore();
    new Replica(store).apply(expiringPuts(1000, "k"));
    store.write(
        new RowStore.Batch().delete(KEYS.row(Replica.KEYSPACE, Commands.text("k1")).toBytes()));
    Replica replica = new Replica(store);
    assertThrows(IllegalStateException.class, () -> replica.apply(expiringPuts(2000, "new")));
  }

  @ParameterizedTest
  @CsvSource({"false, k0", "false, k50", "false, k99", "true, k0", "true, k50", "true, k99"})
  void noWrongEntryDeletesALiveRow(boolean restarted, String key) {
    RowStore store = new MemoryRowStore();
    Replica writer = new Replica(store);
    writer.apply(expiringPuts(1000, "k"));
    writer.apply(Commands.entry(1001, Commands.in(Replica.KEYSPACE, Commands.put(key, "live"))));
    byte[] stale = KEYS.expiry(Replica.KEYSPACE, 1010, Commands.text(key)).toBytes();
    store.write(new RowStore.Batch().put(stale, new byte[0]));
    Replica replica = restarted ? new Replica(store) : writer;
    assertThrows(IllegalStateException.class, () -> replica.apply(expiringPuts(2000, "new")));
    assertEquals("live", replica.get(key));
  }

  private static ShardEntry expiringPuts(long timeMillis, String prefix) {
    return Commands.entry(
        timeMillis,
        IntStream.range(0, 160)
            .mapToObj(i ->
                Commands.in(Replica.KEYSPACE, Commands.withTtl(Commands.put(prefix + i, "v"), 10)))
            .toArray(Command[]::new));
  }

  private void add(RowStore store, int keyspace, long millis, String key) {
    store.write(
        new RowStore.Batch()
            .put(
                KEYS.expiry(keyspace, millis, ByteString.copyFromUtf8(key)).toBytes(),
                new byte[0]));
    index.add(keyspace, millis);
  }

  private List<RowKey> expire(RowStore store, long now, int max) {
    List<RowKey> taken = index.takeDue(store, now, max, key -> false);
    taken.forEach(key -> store.write(new RowStore.Batch().delete(key.toBytes())));
    return taken;
  }

  private static List<RowKey> due(RowStore store, long now) {
    List<RowKey> entries = new ArrayList<>();
    try (RowStore.View view = store.snapshot()) {
      view.entries(KEYS.expiries(0).toBytes(), KEYS.expiries(3).toBytes(), PageLimit.FIRST)
          .forEach(entry -> entries.add(RowKey.parse(entry.key())));
    }
    return entries.stream().filter(key -> ShardKeys.expiryMillisOf(key) <= now).toList();
  }
}
