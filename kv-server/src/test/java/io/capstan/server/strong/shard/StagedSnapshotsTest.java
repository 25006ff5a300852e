package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.CrashedRocks;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksProbe;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.storage.rocksdb.StagedRows;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The installation of a snapshot in a RocksDB store that has older rows of the shard. */
class StagedSnapshotsTest {
  private static final int ROWS = 400;
  private static final ShardKeys KEYS = new ShardKeys(0);
  private static final byte[] NEW_VALUE = {1};

  @TempDir Path directory;
  private RocksRowStore store;

  @BeforeEach
  void load() {
    store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.STRONG);
    Random random = new Random(1);
    for (int i = 0; i < ROWS; i++) {
      byte[] value = new byte[1000];
      random.nextBytes(value);
      store.write(new RowStore.Batch().put(key(i), value));
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void theFilesGoToTheLastLevel() throws IOException {
    install(2);
    assertEquals(List.of(6, 6), new RocksProbe(store).levels());
  }

  @Test
  void theFilesHaveTheTableFormatOfTheStore() throws IOException {
    install(2);
    assertTrue(new RocksProbe(store).allFilesHaveFiltersAndPartitionedIndexes());
  }

  @Test
  void anotherReadersViewDoesNotCauseAWriteStall() throws IOException {
    try (RowStore.View unused = store.snapshot()) {
      install(40);
    }
    assertEquals(ROWS, countRows());
    store.close();
    String log = Files.readString(directory.resolve("rows/LOG"), StandardCharsets.ISO_8859_1);
    assertFalse(log.contains("Stopping writes") || log.contains("Stalling writes"));
  }

  @Test
  void aCorruptFileOfTheShardIsRemoved() throws IOException {
    corrupt();
    install(2);
    assertEquals(ROWS, countRows());
    assertEquals(Optional.empty(), store.damage());
  }

  @Test
  void aCorruptFileThatAnotherShardSharesDoesNotStopWrites() throws IOException {
    byte[] other = new ShardKeys(1).row(1, ByteString.copyFromUtf8("k")).toBytes();
    store.write(new RowStore.Batch().put(other, NEW_VALUE));
    corrupt();
    for (int i = 0; i < 8; i++) {
      if (i == 3) {
        install(2); // Its flush fills level 0.
      }
      store.write(new RowStore.Batch().put(key(i), NEW_VALUE));
      store.flush();
    }
    assertEquals(ROWS, countRows());
    assertArrayEquals(NEW_VALUE, store.get(other));
    assertTrue(store.damage().isPresent());
  }

  @Test
  void removingOneCorruptFileDoesNotHideAnother() throws IOException {
    corrupt();
    RowKey other = new ShardKeys(1).row(1, ByteString.EMPTY);
    byte[] value = new byte[2000 * ROWS];
    new Random(1).nextBytes(value);
    store.write(new RowStore.Batch().put(other.toBytes(), value));
    store.flush();
    CrashedRocks.damageLargestTable(directory.resolve("rows"));
    assertThrows(StoreCorruptException.class, () -> store.get(other.toBytes()));
    assertThrows(
        StoreCorruptException.class,
        () -> IntStream.range(0, ROWS).forEach(row -> store.get(key(row))));

    Path empty = Files.createDirectory(directory.resolve("empty"));
    store.replace(List.of(KEYS.row(1, ByteString.EMPTY), KEYS.applied()), empty);

    assertTrue(store.damage().isPresent());
    store.write(new RowStore.Batch().put(key(0), NEW_VALUE));
    store.flush();
  }

  @Test
  void aPartlyInstalledSnapshotHasNoAppliedRecordAndIsInstalledAgain() throws IOException {
    Path staging = Files.createDirectory(directory.resolve("shard-0"));
    try (var staged = new StagedRows(staging)) {
      staged.add(key(0), NEW_VALUE);
      staged.add(KEYS.applied().toBytes(), NEW_VALUE);
      for (int keyspace = 1; keyspace <= 12; keyspace++) {
        staged.add(KEYS.history(keyspace, ByteString.EMPTY).toBytes(), NEW_VALUE);
        staged.finish();
      }
    }
    Path late = staging.resolve("000012.sst");
    byte[] content = Files.readAllBytes(late);
    Files.write(late, new byte[0]);
    var snapshots = new StagedSnapshots(FileOps.system(), directory);

    assertThrows(StoreException.class, () -> snapshots.install(0, store));
    assertNull(store.get(KEYS.applied().toBytes()));

    Files.write(late, content);
    snapshots.install(0, store);
    assertEquals(1, countRows());
    assertArrayEquals(NEW_VALUE, store.get(KEYS.applied().toBytes()));
    assertArrayEquals(NEW_VALUE, store.get(KEYS.history(12, ByteString.EMPTY).toBytes()));
  }

  private void corrupt() throws IOException {
    store
        .space()
        .compact(List.of(new KeyRange(key(0), key(ROWS))), () -> Long.MAX_VALUE, bytes -> {});
    CrashedRocks.damageLargestTable(directory.resolve("rows"));
    assertThrows(StoreCorruptException.class, this::countRows);
  }

  private int countRows() {
    try (RowStore.View view = store.snapshot()) {
      return view.scan(key(0), key(ROWS), new PageLimit(2 * ROWS, 1 << 20)).size();
    }
  }

  private void install(int files) throws IOException {
    try (var staged = new StagedRows(Files.createDirectory(directory.resolve("shard-0")))) {
      for (int i = 0; i < ROWS; i++) {
        staged.add(key(i), NEW_VALUE);
        if ((i + 1) % (ROWS / files) == 0) {
          staged.finish();
        }
      }
    }
    new StagedSnapshots(FileOps.system(), directory).install(0, store);
    assertArrayEquals(NEW_VALUE, store.get(key(ROWS / 2)));
  }

  private static byte[] key(int row) {
    return KEYS.row(1, ByteString.copyFromUtf8("%04d".formatted(row))).toBytes();
  }
}
