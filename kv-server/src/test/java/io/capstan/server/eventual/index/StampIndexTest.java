package io.capstan.server.eventual.index;

import static io.capstan.server.eventual.index.IndexedReplica.KEYSPACE;
import static io.capstan.server.eventual.index.IndexedReplica.key;
import static io.capstan.server.eventual.index.IndexedReplica.stamp;
import static io.capstan.server.eventual.index.IndexedReplica.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.slice.EventualRows;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A put that uses the stamp index has the same effect as one that reads the row. */
@Timeout(120)
class StampIndexTest {
  @TempDir private Path directory;
  private final MemoryRowStore disk = new MemoryRowStore();
  private IndexedReplica replica;

  @BeforeEach
  void open() throws IOException {
    replica = new IndexedReplica(disk, directory);
  }

  @AfterEach
  void close() {
    replica.close();
  }

  @Test
  void overwritingReadsNeitherRowsThatWereIndexedLaterNorNewOnes() {
    replica.put(0, 50, 1, value(1, 0));
    replica.index();
    replica.put(50, 100, 1, value(1, 0));
    replica.store.takeBytes();

    replica.put(0, 100, 1, value(2, 0));

    long bytes = replica.store.takeBytes();
    assertTrue(bytes < 100 * 120, bytes + " bytes");
  }

  @Test
  void resultsAndTreesEqualThoseOfAReplicaWithoutIndexes() throws IOException {
    RandomGenerator random = Randoms.seeded(1);
    replica.index();
    try (IndexedReplica plain = new IndexedReplica(new MemoryRowStore(), directory)) {
      for (int round = 0; round < 300; round++) {
        long now = 10 + 2L * round;
        List<Row> rows = IntStream.range(0, 9).mapToObj(i -> randomRow(random, now)).toList();

        assertEquals(store(plain, rows), store(replica, rows));
        assertEquals(root(plain), root(replica));
        replica.assertIndexed();
      }
    }
  }

  /** Returns a row whose stamp is often equal to, or earlier than, that of the stored row. */
  private static Row randomRow(RandomGenerator random, long nowMillis) {
    long millis = nowMillis + random.nextInt(5);
    if (random.nextInt(8) == 0) {
      return Row.tombstone(stamp(millis));
    }
    byte[] value = new byte[StampIndex.VALUE_BYTES_MIN + random.nextInt(-1, 5)];
    return new Row(
        0, random.nextBoolean() ? 0 : millis + 2, stamp(millis), ByteString.copyFrom(value));
  }

  private static List<?> store(IndexedReplica target, List<Row> rows) {
    var stages =
        IntStream.range(0, rows.size())
            .mapToObj(i -> target.local.store(key(i % 4, 1), rows.get(i)))
            .toList();
    return stages.stream().map(Await::result).toList();
  }

  private static SliceSum root(IndexedReplica target) {
    return target.writer.trees().of(new KeyspaceSlice(KEYSPACE, 0)).total();
  }

  @Test
  void discardedRowsLoseTheirEntriesAndTheOthersKeepThem() {
    replica.index();
    replica.put(0, 10, 1, value(1, 0));
    List<KeyRange> lost =
        List.of(
            new KeyRange(new byte[0], key(3, 1).toBytes()),
            new KeyRange(key(4, 1).toBytes(), KeyRange.of(Kind.HINT).to()));

    replica.writer.indexes().discarding(lost, () -> {});

    assertEquals(
        List.of(3),
        IntStream.range(0, 10)
            .filter(n -> replica.writer.indexes().summary(key(n, 1).toBytes()) != null)
            .boxed()
            .toList());
  }

  @Test
  void entriesAreMaintainedAfterARestartWithDisabledIndexes() throws IOException {
    replica.index();
    replica.put(0, 1, 1, value(1, 0));
    disk.write(IndexCoverage.disable(new Batch()));
    replica.close();
    open();

    replica.put(0, 1, 1, Row.tombstone(stamp(2)));

    assertEquals(Optional.empty(), IndexCheck.mismatch(disk));
  }

  @Test
  void theStartAfterAnInterruptedSalvageRemovesTheEntries() throws IOException {
    replica.index();
    replica.put(0, 1, 1, value(1, 0));
    byte[] key = key(0, 1).toBytes();
    BiFunction<Path, RocksOptions, RowStore> killedAfterSalvage =
        (path, options) -> {
          throw options.salvage()
              ? new CancellationException()
              : new StoreCorruptException(path, new IOException("checksum mismatch"));
        };
    assertThrows(CancellationException.class, () -> start(killedAfterSalvage));

    start((path, options) -> disk);
    assertNull(StampIndex.get(disk, key));

    replica.index();
    start((path, options) -> disk);
    assertNotNull(StampIndex.get(disk, key), "a later start keeps the new entries");
  }

  private void start(BiFunction<Path, RocksOptions, RowStore> opener) throws IOException {
    FileOps files = FileOps.system();
    RandomGenerator random = Randoms.seeded(1);
    Path root = directory.resolve("n1");
    try (var node =
        NodeDirectory.open(files, root, "c", "n1", () -> Identity.create("c", "n1", random), 1)) {
      new EventualRows(files, node, Completeness.of(files, root), replica.closed, random)
          .open(opener, RocksOptions.EVENTUAL, List.of());
    }
  }

  @Test
  void aCorruptEntryIsIgnoredAndReplaced() {
    replica.index();
    replica.put(0, 1, 1, value(1, 0));
    byte[] key = key(0, 1).toBytes();
    disk.write(new Batch().put(StampIndex.withKind(Kind.STAMP_INDEX, key), new byte[80]));

    replica.put(0, 1, 1, value(2, 0));

    assertNotNull(replica.writer.indexes().summary(key));
    replica.assertIndexed();
  }
}
