package io.capstan.server.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.Damage;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.StoreCorruptException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store of two files with the same keys, old values in one and new values in the other. */
class SalvageTest {
  private static final RocksOptions OPTIONS = new RocksOptions(8 << 20, 2, 1 << 20, true);
  private static final int ROWS = 10_000;

  /** A block of 4 KiB has about 200 of these rows. */
  private static final int LOST_MAX = 400;

  @TempDir Path temporary;
  private Path directory;

  @BeforeEach
  void writeTwoFiles() {
    directory = temporary.resolve("rows");
    for (String value : List.of("old", "new")) {
      try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
        Batch batch = new Batch();
        for (int i = 0; i < ROWS; i++) {
          batch.put("key %05d".formatted(i).getBytes(UTF_8), (value + " " + i).getBytes(UTF_8));
        }
        store.write(batch);
        if (value.equals("old")) {
          compact(store); // RocksDB would otherwise rewrite the file in the background
        }
      }
    }
    RocksRowStore.open(directory, OPTIONS).close(); // flushes the WAL to an SST file
  }

  private void corruptNewValues(long offset) throws IOException {
    CrashedRocks.flipAt(tables().get(1), offset);
  }

  private List<Path> tables() throws IOException {
    return CrashedRocks.files(directory).stream()
        .filter(file -> file.toString().endsWith(".sst"))
        .toList();
  }

  private static Map<String, String> all(RowStore store) {
    Map<String, String> rows = new TreeMap<>();
    try (RowStore.View view = store.snapshot()) {
      for (RowStore.Entry entry :
          view.entries(new byte[0], new byte[] {-1}, new PageLimit(1000, 1 << 20))) {
        rows.put(new String(entry.key(), UTF_8), new String(entry.value(), UTF_8));
      }
    }
    return rows;
  }

  private List<String> names() throws IOException {
    return CrashedRocks.files(temporary).stream().map(f -> f.getFileName().toString()).toList();
  }

  @ParameterizedTest
  @ValueSource(longs = {20, 10_000, 40_000})
  void salvageLosesOnlyTheCorruptBlockAndResurrectsNoOldValue(long offset) throws IOException {
    corruptNewValues(offset);
    Map<String, String> left;
    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertEquals(Optional.empty(), store.damage());
      assertThrows(StoreCorruptException.class, () -> all(store));
      assertTrue(store.damage().isPresent());

      store.salvage((copy, lost) -> {});
      store.reopen();
      left = all(store);
      assertEquals(Optional.empty(), store.damage());
    }
    assertTrue(left.size() < ROWS && left.size() >= ROWS - LOST_MAX, left.size() + " are left");
    assertTrue(left.values().stream().allMatch(value -> value.startsWith("new")));
    assertEquals(List.of("rows", "rows.synced"), names());
    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertEquals(left, all(store));
    }
  }

  @Test
  void intactFilesAreNotCopied() throws IOException {
    Path intact = tables().get(0);
    Path link = Files.createLink(temporary.resolve("link"), intact);
    corruptNewValues(10_000);
    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertThrows(StoreCorruptException.class, () -> all(store));
      Damage damage = store.assessDamage();
      assertEquals(3 * Files.size(tables().get(1)), damage.salvageBytes());
      assertFalse(new KeyRange(key(5_000), key(ROWS)).overlapsAny(damage.ranges()));

      store.salvage((copy, lost) -> assertTrue(lost.get(0).overlapsAny(damage.ranges())));

      assertTrue(Files.isSameFile(link, intact));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedEntriesStayDeletedAndTheStoreCompactsAgain(boolean inLastLevel) throws IOException {
    Map<String, String> expected;
    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      compact(store);
      Batch deletes = new Batch().deleteRange(key(9_000), key(9_500));
      for (int i = 0; i < ROWS; i += 2) {
        deletes.delete(key(i));
      }
      store.write(deletes);
      expected = all(store);
    }
    RocksRowStore.open(directory, OPTIONS).close();
    CrashedRocks.flipAt(tables().get(inLastLevel ? 0 : 1), 5_000);
    CrashedRocks.flipAt(tables().get(inLastLevel ? 0 : 1), 15_000);

    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertThrows(StoreCorruptException.class, () -> all(store));
      store.salvage((copy, lost) -> assertFalse(lost.contains(KeyRange.ALL)));
      store.reopen();
      compact(store);

      Map<String, String> left = all(store);
      assertTrue(expected.entrySet().containsAll(left.entrySet()));
      assertTrue(left.size() >= expected.size() - 2 * LOST_MAX, left.size() + " are left");
    }
  }

  @Test
  void aFileThatCannotBeRewrittenNeedsACopyOfTheStore() throws IOException {
    corruptNewValues(20);
    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertThrows(StoreCorruptException.class, () -> all(store));
      long footer = Files.size(tables().get(1)) - 1;
      corruptNewValues(footer);
      assertEquals(Damage.anywhere(store), store.assessDamage());
      corruptNewValues(footer); // restores it

      store.salvage((copy, lost) -> assertEquals(List.of(KeyRange.ALL), lost));
      store.reopen();

      assertTrue(all(store).size() >= ROWS - LOST_MAX);
      assertTrue(all(store).values().stream().allMatch(value -> value.startsWith("new")));
    }
  }

  private static void compact(RowStore store) {
    assertTrue(store.space().compact(List.of(KeyRange.ALL), () -> Long.MAX_VALUE, bytes -> {}));
  }

  private static byte[] key(int number) {
    return "key %05d".formatted(number).getBytes(UTF_8);
  }

  @Test
  void theStoreIsUnchangedIfTheLossCannotBeRecorded() throws IOException {
    corruptNewValues(20);
    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertThrows(StoreCorruptException.class, () -> all(store));
      assertThrows(
          IllegalStateException.class,
          () ->
              store.salvage((copy, lost) -> {
                throw new IllegalStateException("no room for the note");
              }));
      store.reopen();
      assertThrows(StoreCorruptException.class, () -> all(store));
      assertEquals(List.of("rows", "rows.synced"), names());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCrashBetweenTheTwoRenamesRecoversTheSalvagedCopy(boolean isRecreated) throws IOException {
    SalvageFiles files = new SalvageFiles(directory);
    try (RocksRowStore copy = RocksRowStore.open(files.copy(), OPTIONS)) {
      copy.write(new Batch().put("key".getBytes(UTF_8), "copied".getBytes(UTF_8)));
    }
    Files.move(directory, files.replaced());
    if (isRecreated) {
      Files.createDirectory(directory); // as a starting node does
    }

    try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
      assertEquals(Map.of("key", "copied"), all(store));
    }
    assertFalse(Files.exists(files.replaced()));
  }
}
