package io.capstan.server.eventual.index;

import static io.capstan.server.eventual.index.IndexedReplica.ALL_SLICES;
import static io.capstan.server.eventual.index.IndexedReplica.KEYSPACE;
import static io.capstan.server.eventual.index.IndexedReplica.key;
import static io.capstan.server.eventual.index.IndexedReplica.scan;
import static io.capstan.server.eventual.index.IndexedReplica.stamp;
import static io.capstan.server.eventual.index.IndexedReplica.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.slice.EventualRows;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Change.Put;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The indexes match the rows through builds, crashes, removals and corruption. */
@Timeout(120)
class RowIndexesTest {
  private static final KeyspaceSlice FIRST = new KeyspaceSlice(KEYSPACE, 0);
  private static final PageRequest SCAN = scan(ALL_SLICES, ScanOrder.FORWARD, 20);

  @TempDir private Path directory;
  private MemoryRowStore disk = new MemoryRowStore();
  private FaultyRowStore store;
  private IndexedReplica replica;

  @BeforeEach
  void open() throws IOException {
    store = new FaultyRowStore(disk);
    replica = new IndexedReplica(store, directory);
  }

  @AfterEach
  void close() {
    replica.close();
  }

  private void crash() throws IOException {
    disk = disk.afterCrash();
    replica.close();
    open();
  }

  private List<Entry> entries(KeyRange range) {
    try (View view = disk.snapshot()) {
      return view.scan(range.from(), range.to(), new PageLimit(Integer.MAX_VALUE, Long.MAX_VALUE));
    }
  }

  @Test
  void theLayoutOfEntriesNeverChanges() {
    replica.index();
    Await.result(
        replica.local.store(
            new ReplicaKey(KEYSPACE, 203, ByteString.copyFromUtf8("hello")), value(1, 258)));

    HexFormat hex = HexFormat.of();
    assertEquals(
        List.of(
            "0b00000000000000=",
            "0d0000000200cb01000000000000010268656c6c6f=",
            "0e0000000200cbd8a7b368656c6c6f=",
            "0f00000002000068656c6c6f=cb"),
        entries(RowIndexes.ALL).stream()
            .map(entry -> hex.formatHex(entry.key()) + "=" + hex.formatHex(entry.value()))
            .toList());
  }

  @Test
  void nothingIsWrittenWhileADowngradeIsPossible() {
    replica.index(() -> false, IoBudget.UNLIMITED);
    replica.put(0, 10, 2, value(1, 5));
    Await.result(replica.writer.removeSlice(1));
    replica.writer.indexes().ingesting(List.of(FIRST), () -> {});

    assertEquals(0, entries(RowIndexes.ALL).size());
  }

  @Test
  void overwritingAPermanentValueWritesNoEntry() {
    replica.index();
    replica.put(0, 1, 1, value(1, 0));
    replica.put(0, 1, 1, value(2, 0));

    assertEquals(1, store.written().get(store.written().size() - 1).changes().size());
    replica.assertIndexed();
  }

  @Test
  void aBuildResumesAfterACrashAndCoversConcurrentWrites() throws Exception {
    replica.put(0, 1000, 1, value(1, 500));
    AtomicInteger steps = new AtomicInteger();
    long left =
        replica.index(
            () -> steps.get() < 3,
            bytes -> {
              int step = steps.incrementAndGet();
              replica.put(
                  250 * step, 250 * step + 10, 1, Row.tombstone(stamp(10))); // syncs earlier steps
              replica.put(step, step + 1, 1, value(10, 0));
            });
    assertEquals(Token.SLICES, left);

    crash();
    replica.put(10, 20, 1, Row.tombstone(stamp(10)));
    assertEquals(1000, replica.allPages(SCAN).size());
    AtomicLong read = new AtomicLong();
    assertEquals(0, replica.index(() -> true, read::addAndGet));

    assertTrue(read.get() < 600_000, read + " bytes");
    replica.assertIndexed();
    assertEquals(40, replica.collect(1, 20, 0).removedRows());
    replica.assertIndexed();
  }

  @Test
  void indexedAndUnindexedReplicasReturnTheSamePages() throws Exception {
    RandomGenerator random = Randoms.seeded(1);
    replica.index();
    try (IndexedReplica plain = new IndexedReplica(new MemoryRowStore(), directory)) {
      for (int millis = 10; millis < 150; millis++) {
        int from = random.nextInt(300);
        Row row =
            List.of(
                    value(millis, 0),
                    value(millis, millis + random.nextLong(-3, 30)),
                    Row.tombstone(stamp(millis)))
                .get(random.nextInt(3));
        for (IndexedReplica each : List.of(replica, plain)) {
          each.put(from, from + 20, 20, row);
          if (millis % 7 == 0) {
            each.collect(20, millis - 8, millis % 2 == 0 ? millis : 0);
            Await.result(each.writer.removeSlice(from % 20));
          }
        }
        PageRequest request = randomRequest(random);
        assertEquals(plain.allPages(request), replica.allPages(request), request::toString);
      }
      replica.index();
      replica.assertIndexed();
      assertEquals(plain.allPages(SCAN), replica.allPages(SCAN));
    }
  }

  private static PageRequest randomRequest(RandomGenerator random) {
    boolean byLeaf = random.nextBoolean();
    return new PageRequest(
            KEYSPACE,
            byLeaf
                ? List.of(random.nextInt(20))
                : ALL_SLICES.stream().filter(slice -> random.nextBoolean()).toList(),
            key(random.nextInt(300), 1).key().substring(0, random.nextInt(8)),
            random.nextBoolean() ? ByteString.EMPTY : key(random.nextInt(150), 1).key(),
            random.nextBoolean() ? ByteString.EMPTY : key(random.nextInt(300), 1).key(),
            random.nextBoolean() ? ScanOrder.FORWARD : ScanOrder.REVERSE,
            random.nextInt(1, byLeaf ? 3 : 30),
            random.nextInt(1, 30_000),
            random.nextBoolean())
        .of(byLeaf ? Subranges.of(4, random.ints(4, 0, 16).boxed().toList()) : Subranges.ALL);
  }

  @Test
  void aSweepSeeksPastTheEntriesThatEarlierOnesDeleted() throws Exception {
    replica.index();
    replica.put(0, 1, 1, Row.tombstone(stamp(10)));
    replica.put(1, 2, 1, value(1, 10));
    replica.put(2, 3, 1, value(1, 30));
    replica.collect(1, 20, 20);
    int scans = store.scanStarts().size();

    assertEquals(1, replica.collect(1, 40, 40).removedRows());

    assertEquals(
        30,
        store.scanStarts().stream()
            .skip(scans)
            .mapToLong(key -> IndexKeys.millisOfDue(key.toByteArray()))
            .min()
            .orElseThrow());
  }

  @Test
  void aKeyspaceIsIndexedOnlyAfterItsRestore() {
    replica.put(0, 10, 1, value(1, 0));
    replica.isLoading = true;
    assertEquals(IndexedReplica.ALL_SLICES.size(), replica.index(() -> true, IoBudget.UNLIMITED));

    replica.isLoading = false;
    replica.index();

    replica.assertIndexed();
  }

  @Test
  void aLargeSliceGetsExpiryMarksOnlyOnceRoundsFallBehind() throws Exception {
    replica.index();
    replica.deferralMillis = 50;
    replica.put(0, 10, 1, value(1, 25));
    replica.put(10, 1010, 1, value(1, 35));

    assertEquals(0, replica.collect(1, 0, 60_049).deletedRows(), "before the first round");
    assertEquals(0, replica.collect(1, 20, 40).deletedRows());
    assertEquals(10, replica.collect(1, 30, 60_049).removedRows());
    assertEquals(1000, replica.collect(1, 30, 60_050).deletedRows());
    replica.assertIndexed();
  }

  @Test
  void sweepsAtDifferentTimesOfAMinuteLeaveTheSameMarksInALargeSlice() throws Exception {
    replica.index();
    replica.put(0, 400, 1, value(1, 59_000));
    replica.put(400, 1000, 1, value(1, 70_000));

    assertEquals(400, replica.collect(1, 0, 61_000).deletedRows());
    assertEquals(400, replica.collect(1, 0, 119_000).deletedRows());
    assertEquals(1000, replica.collect(1, 0, 120_000).deletedRows());
  }

  @Test
  void aRowThatCouldNotBeRemovedIsFoundAgain() throws Exception {
    replica.index();
    replica.put(0, 2, 1, Row.tombstone(stamp(10)));
    replica.buildTrees(1);
    store.failToReadForNow(key(0, 1).toBytes());
    assertEquals(1, replica.collect(1, 20, 0).removedRows());

    store.readAgain();

    assertEquals(1, replica.collect(1, 20, 0).removedRows());
  }

  @Test
  void aDroppedKeyspaceLeavesNoEntries() {
    replica.index();
    replica.put(0, 10, 2, value(1, 5));
    replica.writer.indexes().ingesting(List.of(FIRST), () -> {});

    replica.isDropped = true;
    replica.writer.removeDropped();
    Await.result(replica.writer.removeSlice(9)); // follows the drop

    replica.assertIndexed();
    assertEquals(1, entries(RowIndexes.ALL).size());
  }

  @Test
  void ingestedRowsAreScannedUntilTheyAreIndexed() throws IOException {
    replica.index();
    byte[] key = key(0, 1).toBytes();
    replica
        .writer
        .indexes()
        .ingesting(
            List.of(FIRST),
            () -> {
              assertFalse(IndexCheck.isComplete(disk.afterCrash()));
              replica.index(); // must not take the slice for empty
              disk.putDurably(key, RowCodec.encode(key, value(1, 5)));
            });
    crash();

    assertEquals(1, replica.allPages(SCAN).size());
    replica.index();
    replica.assertIndexed();
  }

  @Test
  void nothingIsIngestedIfTheMarkIsLost() {
    replica.index();
    replica.store.losesWrites = true;

    assertThrows(
        StoreException.class,
        () -> replica.writer.indexes().ingesting(List.of(FIRST), () -> fail("ingested")));
  }

  @Test
  void aKeyspaceWithHashTagsHasNoKeyIndex() {
    int tagged = 1 << 30 | KEYSPACE << 2 | 1; // see KeyspaceIncarnations
    replica.index();
    Await.result(replica.local.store(new ReplicaKey(tagged, 0, key(0, 1).key()), value(1, 5)));
    PageRequest all =
        new PageRequest(
            tagged,
            ALL_SLICES,
            ByteString.EMPTY,
            ByteString.EMPTY,
            ByteString.EMPTY,
            ScanOrder.FORWARD,
            20,
            1 << 20,
            false);

    assertEquals(0, entries(IndexKeys.all(Kind.KEY_INDEX, Kind.KEY_INDEX)).size());
    assertEquals(1, replica.allPages(all).size());
    Await.result(replica.writer.removeSlice(0));
    replica.assertIndexed();
  }

  @ParameterizedTest
  @EnumSource(names = {"DUE_INDEX", "LEAF_INDEX", "KEY_INDEX"})
  void anUnreadableIndexIsBypassedAndThenRebuilt(Kind kind) throws Exception {
    replica.index();
    replica.put(0, 40, 2, value(1, 5));
    List<Entry> entries = entries(IndexKeys.all(kind, kind));
    KeyRange lost = new KeyRange(entries.get(0).key(), entries.get(30).key());
    PageRequest leaves = scan(List.of(0), ScanOrder.FORWARD, 20).of(Subranges.of(2, List.of(0)));
    List<RowPage.Entry> inLeaves = replica.allPages(leaves);

    store.damage(lost.from());
    assertEquals(inLeaves, replica.allPages(leaves));
    assertEquals(40, replica.allPages(SCAN).size());
    assertEquals(40, replica.collect(2, 0, 10).deletedRows());

    replica
        .writer
        .indexes()
        .discarding(
            List.of(lost), () -> disk.write(new Batch().deleteRange(lost.from(), lost.to())));
    store.readAgain();
    assertEquals(40, replica.allPages(SCAN).size());
    replica.index();
    replica.assertIndexed();
  }

  @Test
  void losingTheRecordOfABuildRebuildsEverything() throws IOException {
    replica.index();
    replica.put(0, 10, 2, value(1, 5));
    replica
        .writer
        .indexes()
        .discarding(List.of(IndexKeys.all(Kind.INDEX_JOB, Kind.INDEX_JOB)), () -> {});
    crash();
    replica.put(5, 15, 2, value(2, 0));

    assertEquals(15, replica.allPages(SCAN).size());
    replica.index();
    replica.assertIndexed();
  }

  @Test
  void salvagingTheWriteAheadLogRebuildsEverything() throws IOException {
    replica.index();
    replica.put(0, 1, 1, value(1, 0));
    replica.put(0, 2, 1, Row.tombstone(stamp(2)));
    replica.put(0, 2, 1, Row.of(stamp(3), ByteString.EMPTY));
    disk = new MemoryRowStore();
    store.written().stream().filter(batch -> !writesTombstone(batch)).forEach(disk::write);
    disk.flush();

    openBySalvage();
    crash();
    replica.index();

    assertEquals(2, replica.allPages(SCAN).size());
    replica.assertIndexed();
  }

  private static boolean writesTombstone(Batch batch) {
    return batch.changes().stream()
        .anyMatch(change -> change instanceof Put put && Kind.DUE_INDEX.isKindOf(put.key()));
  }

  private void openBySalvage() throws IOException {
    FileOps files = FileOps.system();
    RandomGenerator random = Randoms.seeded(1);
    Path root = directory.resolve("n1");
    try (var node =
        NodeDirectory.open(files, root, "c", "n1", () -> Identity.create("c", "n1", random), 1)) {
      new EventualRows(files, node, Completeness.of(files, root), replica.closed, random)
          .open(
              (path, options) -> {
                if (!options.salvage()) {
                  throw new StoreCorruptException(path, new IOException("checksum mismatch"));
                }
                return disk;
              },
              RocksOptions.EVENTUAL,
              List.of());
    }
  }

  @Test
  void anUnreadableSliceDoesNotHoldUpTheOthers() {
    replica.put(0, 10, 2, value(1, 5));
    store.damage(key(2, 2).toBytes());
    assertEquals(1, replica.index(() -> true, IoBudget.UNLIMITED));

    store.readAgain();
    replica.index();
    replica.assertIndexed();
  }

  @Test
  void theCheckReportsMissingAndSurplusEntries() {
    replica.index();
    replica.put(0, 2, 1, value(1, 0));

    disk.write(new Batch().delete(key(0, 1).toBytes()));
    assertTrue(IndexCheck.mismatch(disk).orElseThrow().startsWith("no row accounts"));
    disk.write(new Batch().delete(IndexKeys.ordered(RowKey.parse(key(1, 1).toBytes()))));
    assertTrue(IndexCheck.mismatch(disk).orElseThrow().startsWith("an index lacks"));
  }
}
