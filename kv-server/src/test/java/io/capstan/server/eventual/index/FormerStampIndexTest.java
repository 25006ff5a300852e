package io.capstan.server.eventual.index;

import static io.capstan.server.eventual.index.IndexedReplica.KEYSPACE;
import static io.capstan.server.eventual.index.IndexedReplica.key;
import static io.capstan.server.eventual.index.IndexedReplica.value;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.slice.EventualRows;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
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
import java.util.concurrent.CancellationException;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Release 4 trusts its stamp index after a downgrade, so no entry may outlive its row. */
@Timeout(120)
class FormerStampIndexTest {
  @TempDir private Path directory;
  private final MemoryRowStore disk = new MemoryRowStore();
  private IndexedReplica replica;

  @BeforeEach
  void openAStoreOfRelease4() throws IOException {
    try (IndexedReplica earlier = new IndexedReplica(disk, directory)) {
      earlier.index();
      earlier.put(0, 1, 1, value(1, 0));
    }
    addEntry();
    replica = new IndexedReplica(disk, directory);
  }

  @AfterEach
  void close() {
    replica.close();
  }

  private static byte[] entry() {
    return new RowKey(Kind.STAMP_INDEX, KEYSPACE, 0, key(0, 1).key()).toBytes();
  }

  private void addEntry() {
    disk.write(new Batch().put(entry(), new byte[80]));
  }

  @Test
  void theFirstWriteDeletesTheEntries() {
    assertNotNull(disk.get(entry()));

    replica.put(1, 2, 1, value(2, 0));

    assertNull(disk.get(entry()));
    replica.assertIndexed();
  }

  @Test
  void removingASliceDeletesTheEntries() {
    Await.result(replica.writer.removeSlice(0));

    assertNull(disk.get(entry()));
  }

  @Test
  void discardingRowsDeletesEntriesThatHaveReappeared() {
    replica.put(0, 1, 1, value(2, 0));
    addEntry();

    replica.writer.indexes().discarding(List.of(KeyRange.of(Kind.ROW)), () -> {});

    assertNull(disk.get(entry()));
  }

  @Test
  void aDeletionThatAFailedDiskHasLostIsRepeated() {
    replica.put(0, 1, 1, value(2, 0));
    addEntry();
    Futures.ignoreFailure(replica.writer.salvage(lost -> {})); // fails, and reopens the store
    Await.until(
        "the store is reopened",
        () -> replica.writer.reopenings() == 1 && replica.writer.failure().isEmpty());

    replica.put(0, 1, 1, value(3, 0));

    assertNull(disk.get(entry()));
  }

  @Test
  void theStartAfterAnInterruptedSalvageDeletesTheEntries() throws IOException {
    BiFunction<Path, RocksOptions, RowStore> killedAfterSalvage =
        (path, options) -> {
          throw options.salvage()
              ? new CancellationException()
              : new StoreCorruptException(path, new IOException("checksum mismatch"));
        };
    assertThrows(CancellationException.class, () -> start(killedAfterSalvage));

    start((path, options) -> disk);
    assertNull(disk.get(entry()));
    assertFalse(IndexCheck.isComplete(disk));

    replica.index();
    start((path, options) -> disk);
    replica.assertIndexed();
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
}
