package io.capstan.server.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.testing.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reclamation of disk space in a RocksDB store, without further writes. */
class DiskSpaceTest {
  private static final int ROWS = 4000;
  private static final int VALUE_BYTES = 2000;
  private static final long LOADED = (long) ROWS * VALUE_BYTES;
  private static final KeyRange KEYSPACE = new KeyRange(key(1, 0), key(2, 0));

  @TempDir Path directory;
  private final Random random = new Random(1);
  private RowStore store = new MemoryRowStore();

  @BeforeEach
  void open() {
    open(RocksOptions.EVENTUAL);
  }

  private void open(RocksOptions options) {
    store.close();
    store = RocksRowStore.open(directory.resolve("rows"), options);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static byte[] key(int keyspace, int row) {
    ByteString rest = row == 0 ? ByteString.EMPTY : ByteString.copyFromUtf8("%05d".formatted(row));
    return new RowKey(RowKey.Kind.ROW, keyspace, row % 16, rest).toBytes();
  }

  private void change(int rows, BiConsumer<Batch, byte[]> change) {
    Batch batch = new Batch();
    for (int row = 1; row <= rows; row++) {
      change.accept(batch, key(1, row));
    }
    store.write(batch);
  }

  private void load() {
    change(
        ROWS,
        (batch, key) -> {
          byte[] value = new byte[VALUE_BYTES];
          random.nextBytes(value);
          batch.put(key, value);
        });
  }

  private void loadIntoFiles() {
    load();
    assertTrue(store.space().compact(List.of(KEYSPACE), () -> Long.MAX_VALUE, bytes -> {}));
  }

  private List<File> dataFiles() {
    return Stream.of(directory.resolve("rows").toFile().listFiles())
        .filter(file -> file.getName().endsWith(".sst") || file.getName().endsWith(".log"))
        .sorted()
        .toList();
  }

  private long dataBytes() {
    return dataFiles().stream().mapToLong(File::length).sum();
  }

  private void assertReclaimsAlmostAll() {
    assertTrue(dataBytes() >= LOADED);
    assertTrue(store.space().reclaim(false, () -> Long.MAX_VALUE));
    assertTrue(dataBytes() < LOADED / 20, () -> dataBytes() + " bytes remain");
    assertEquals(0, store.space().usage(List.of(KEYSPACE)).reclaimableBytes());
  }

  @Test
  void deletedRowsAreReclaimedWithoutAWriteAheadLog() {
    open(RocksOptions.STRONG);
    loadIntoFiles();
    change(ROWS, Batch::delete);
    assertReclaimsAlmostAll();
  }

  @Test
  void rowsDeletedBeforeAnyFlushAreReclaimedFromTheWriteAheadLog() {
    load();
    change(ROWS, Batch::delete);
    assertReclaimsAlmostAll();
  }

  @Test
  void valuesOverwrittenBySmallOnesAreReclaimedEvenAfterARestart() {
    loadIntoFiles();
    change(ROWS, (batch, key) -> batch.put(key, new byte[1]).shrinks(key, VALUE_BYTES - 1));
    open();
    assertReclaimsAlmostAll();
    assertArrayEquals(new byte[1], store.get(key(1, 7)));
  }

  @Test
  void aDeletedRangeIsReclaimedWithLittleFreeSpaceAndKeepsLaterRows() {
    loadIntoFiles();
    store.write(new Batch().deleteRange(KEYSPACE.from(), KEYSPACE.to()));
    store.write(new Batch().put(key(1, 7), new byte[1]));
    assertTrue(store.space().reclaim(true, () -> LOADED / 10));
    assertTrue(dataBytes() < LOADED / 20);
    assertArrayEquals(new byte[1], store.get(key(1, 7)));
    assertNull(store.get(key(1, 8)));
  }

  @Test
  void anOpenViewKeepsItsRowsUntilItIsClosed() {
    loadIntoFiles();
    try (RowStore.View view = store.snapshot()) {
      store.write(new Batch().deleteRange(KEYSPACE.from(), KEYSPACE.to()));
      assertTrue(store.space().reclaim(false, () -> Long.MAX_VALUE));
      assertNotNull(view.get(key(1, 7)));
    }
    assertReclaimsAlmostAll();
  }

  @Test
  void anInputFileThatOutlivesItsCompactionIsDeletedByTheNextCheck() throws IOException {
    loadIntoFiles();
    Path input =
        dataFiles().stream()
            .filter(file -> file.getName().endsWith(".sst"))
            .findFirst()
            .orElseThrow()
            .toPath();
    byte[] content = Files.readAllBytes(input);
    change(ROWS, Batch::delete);
    assertReclaimsAlmostAll();
    // RocksDB keeps the file if a point read uses it when the compaction ends. Simulate that race.
    Files.write(input, content, StandardOpenOption.CREATE_NEW);
    assertTrue(store.space().reclaim(false, () -> Long.MAX_VALUE));
    assertFalse(Files.exists(input));
  }

  @Test
  void theShareOfGarbageThatIsToleratedDependsOnLoadAndFreeSpace() {
    loadIntoFiles();
    List<File> before = dataFiles();
    change(ROWS / 20, Batch::delete);
    store.space().reclaim(false, () -> Long.MAX_VALUE);
    store.space().reclaim(false, () -> Long.MAX_VALUE);
    assertEquals(before, dataFiles(), "5% is not worth a compaction");
    store.space().reclaim(true, () -> Long.MAX_VALUE);
    assertTrue(dataBytes() < LOADED * 0.98, "but it is on a full disk");

    before = dataFiles();
    change(ROWS / 4, Batch::delete);
    store.space().reclaim(false, () -> Long.MAX_VALUE);
    assertEquals(before, dataFiles(), "20% is tolerated while deletes continue");
    store.space().reclaim(false, () -> Long.MAX_VALUE);
    assertTrue(dataBytes() < LOADED * 0.8, "but not after they stop");

    before = dataFiles();
    store.space().reclaim(true, () -> Long.MAX_VALUE);
    assertEquals(before, dataFiles(), "nothing is left to do");
  }

  @Test
  void aCompactionThatDoesNotFitWaitsForSpace() {
    loadIntoFiles();
    change(ROWS / 2, Batch::delete);
    assertFalse(store.space().reclaim(true, () -> LOADED / 4));
    assertTrue(dataBytes() >= LOADED);
    assertTrue(store.space().reclaim(true, () -> Long.MAX_VALUE));
    assertTrue(dataBytes() < LOADED * 0.6);
  }

  @Test
  void aStoreLargerThanTheFreeSpaceIsCompactedInSteps() {
    open(RocksOptions.EVENTUAL.compactingWithin(LOADED / 8));
    loadIntoFiles();
    change(ROWS / 2, Batch::delete);
    List<Long> steps = new ArrayList<>();
    assertTrue(store.space().compact(List.of(KEYSPACE), () -> LOADED / 4, steps::add));
    assertTrue(steps.size() >= 4, steps::toString);
    Await.until("the space is reclaimed", () -> dataBytes() < LOADED * 0.6);
  }

  @Test
  void closingTheStoreEndsACompaction() {
    open(RocksOptions.EVENTUAL.compactingWithin(LOADED / 8));
    loadIntoFiles();
    assertThrows(
        StoreClosedException.class,
        () ->
            store.space().compact(List.of(KEYSPACE), () -> Long.MAX_VALUE, bytes -> store.close()));
  }

  @Test
  void aSuspendedCompactionIsCanceled() {
    loadIntoFiles();
    ManualCompaction compaction = new ManualCompaction();
    compaction.suspend();
    assertThrows(
        StoreClosedException.class,
        () ->
            ((RocksRowStore) store)
                .runWhileOpen(open -> compaction.run(open.db(), KEYSPACE.from(), KEYSPACE.to())));
    store.write(new Batch().delete(key(1, 1)));
    assertNull(store.get(key(1, 1)));
  }

  @Test
  void usageAccountsForCompression() {
    change(ROWS, (batch, key) -> batch.put(key, new byte[VALUE_BYTES]));
    store.space().compact(List.of(KEYSPACE), () -> Long.MAX_VALUE, bytes -> {});
    long live = store.space().usage(List.of(KEYSPACE)).liveBytes();
    assertTrue(live > 0 && live < LOADED / 10);
    change(ROWS / 2, Batch::delete);
    assertEquals(
        live / 2.0, (double) store.space().usage(List.of(KEYSPACE)).reclaimableBytes(), live / 5.0);
  }

  @Test
  void garbageThatAViewPinnedIsReclaimedAfterARestart() {
    loadIntoFiles();
    try (RowStore.View view = store.snapshot()) {
      store.write(new Batch().deleteRange(KEYSPACE.from(), KEYSPACE.to()));
      assertTrue(store.space().reclaim(false, () -> Long.MAX_VALUE));
      assertNotNull(view.get(key(1, 7)));
      open();
    }
    assertReclaimsAlmostAll();
  }

  @Test
  void aSmallRangeWaitsForTheSpaceThatMergingLevelZeroNeeds() {
    open(RocksOptions.STRONG);
    loadIntoFiles();
    store.write(new Batch().put(key(1, 7), new byte[1]).put(key(5, 7), new byte[1]));
    List<KeyRange> small = List.of(new KeyRange(key(5, 0), key(6, 0)));
    assertFalse(store.space().compact(small, () -> LOADED / 2, bytes -> {}));
    assertTrue(store.space().compact(small, () -> LOADED * 2, bytes -> {}));
  }
}
