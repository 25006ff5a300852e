package io.capstan.server.eventual.merkle;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.storage.rocksdb.StoreFingerprint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Saves and restores the Merkle trees of a real store. */
class TreeFileTest {
  private static final KeyspaceSlice SLICE = new KeyspaceSlice(2, 7);
  private static final KeyspaceSlice EMPTY = new KeyspaceSlice(2, 8);
  private static final MerkleRequest TOP = new MerkleRequest(2, 7, Subranges.ALL, 4, 12345, true);

  @TempDir Path directory;
  private Instant now = Instant.EPOCH;
  private long budgetBytes = 1 << 20;
  private TreeFile file;
  private RowStore store;
  private MerkleTrees trees;

  @BeforeEach
  void saveTrees() {
    start();
    TreeRows.insert(trees, SLICE, 0, 500);
    trees.of(SLICE);
    trees.of(EMPTY);
    stop();
  }

  @AfterEach
  void closeWithoutSaving() {
    store.close();
  }

  private Path rows() {
    return directory.resolve("eventual");
  }

  private void start() {
    file =
        new TreeFile(
            FileOps.system(), directory, () -> StoreFingerprint.of(rows()), () -> now, () -> 0);
    store = RocksRowStore.open(rows(), RocksOptions.EVENTUAL);
    trees = new MerkleTrees(store, () -> 0, new BoundedStampTable(), budgetBytes);
    trees.restore(file, Runnable::run);
  }

  private void stop() {
    store.close();
    trees.save(file);
  }

  @Test
  void rootsAreRestoredAtOnceAndLeavesWhenAReadNeedsThem() {
    start();

    assertEquals(Set.of(SLICE, EMPTY), trees.present().keySet());
    assertEquals(500, trees.find(SLICE).orElseThrow().total().rows());
    assertNull(trees.leaf(SLICE, TreeRows.key(1), MerkleTree.BITS_MAX));
    assertNotNull(trees.leaf(SLICE, TreeRows.key(1), MerkleTree.BITS_MAX));
    TreeRows.assertMatchesStore(trees, store, SLICE);
  }

  @Test
  void writesToATreeWhoseLeavesAreOnDiskSurviveAnotherRestart() {
    start();
    TreeRows.insert(trees, SLICE, 500, 600);
    assertFalse(trees.find(SLICE).orElseThrow().hasLeaves());
    stop();
    start();

    assertEquals(600, trees.find(SLICE).orElseThrow().total().rows());
    TreeRows.assertMatchesStore(trees, store, SLICE);
  }

  @Test
  void everyDepthIsAnsweredFromSavedNodesAndLaterWritesWithoutLoadingTheLeaves() {
    start();
    TreeRows.insert(trees, SLICE, 500, 600);
    MerkleTree scanned = new MerkleTrees(store, () -> 0).of(SLICE);
    MerkleTree restored = trees.find(SLICE).orElseThrow();

    for (int bits = 0; bits <= restored.bits(); bits++) {
      for (int below = 0; bits + below <= restored.bits(); below++) {
        Subranges subranges = Subranges.of(bits, List.of((1 << bits) / 3, (1 << bits) - 1));
        MerkleRequest request = new MerkleRequest(2, 7, subranges, below, 12345, true);
        assertEquals(scanned.answer(request).sums(), trees.answer(request).sums());
      }
    }
    assertFalse(restored.hasLeaves());
  }

  @Test
  void aTreeThatIsComparedOftenLoadsItsLeaves() {
    start();
    MerkleResponse first = trees.answer(TOP);

    for (int i = 0; i < 200; i++) {
      assertEquals(first, trees.answer(TOP));
    }
    assertTrue(trees.find(SLICE).orElseThrow().hasLeaves());
  }

  /** An earlier release leaves the same files behind as a crash does. */
  @Test
  void theFileIsIgnoredAfterARunThatDidNotSave() {
    start();
    TreeRows.insert(trees, SLICE, 500, 501);
    closeWithoutSaving();
    start();

    assertEquals(Map.of(), trees.present());
  }

  @Test
  void theFileIsIgnoredIfATableFileWasModified() throws IOException {
    start(); // recovery writes a table file
    stop();
    try (Stream<Path> files = Files.list(rows())) {
      Path table = files.filter(each -> each.toString().endsWith(".sst")).findAny().orElseThrow();
      Files.setLastModifiedTime(table, java.nio.file.attribute.FileTime.fromMillis(0));
    }
    start();

    assertEquals(Map.of(), trees.present());
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 70, 200, 6000}) // the header, an entry, an inner node and a leaf
  void aCorruptFileOnlyCausesAScan(int position) throws IOException {
    Path saved = directory.resolve("eventual.trees");
    byte[] content = Files.readAllBytes(saved);
    content[position] ^= 1;
    Files.write(saved, content);
    start();

    assertEquals(new MerkleTrees(store, () -> 0).answer(TOP), trees.answer(TOP));
    TreeRows.assertMatchesStore(trees, store, SLICE);
    TreeRows.assertMatchesStore(trees, store, EMPTY);
  }

  @Test
  void aCleanStopLeavesNoLongLogToReplay() throws IOException {
    start();
    store.write(
        new RowStore.Batch()
            .put(new ShardKeys(9).row(2, TreeRows.key(0)).toBytes(), new byte[4 << 20]));
    stop();

    try (Stream<Path> files = Files.list(rows())) {
      assertEquals(
          0,
          files
              .filter(each -> each.toString().endsWith(".log"))
              .mapToLong(log -> log.toFile().length())
              .sum());
    }
  }

  @Test
  void savedLeavesAreFoldedIntoASmallerBudget() {
    budgetBytes = 1024;
    start();

    assertEquals(5, trees.find(SLICE).orElseThrow().bits());
    TreeRows.assertMatchesStore(trees, store, SLICE);
  }

  @Test
  void theTimeOfTheLastScrubSurvivesRestarts() {
    now = now.plus(Duration.ofHours(5));
    start();
    stop();
    start();

    assertEquals(
        Duration.ofHours(-5).toNanos(), requireNonNull(trees.table().get(SLICE)).scannedNanos);
  }
}
