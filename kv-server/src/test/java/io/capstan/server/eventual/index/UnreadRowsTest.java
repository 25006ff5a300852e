package io.capstan.server.eventual.index;

import static io.capstan.server.eventual.index.IndexedReplica.KEYSPACE;
import static io.capstan.server.eventual.index.IndexedReplica.key;
import static io.capstan.server.eventual.index.IndexedReplica.stamp;
import static io.capstan.server.eventual.index.IndexedReplica.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A change that uses the stamp table has the same effect as one that reads the row. */
@Timeout(120)
class UnreadRowsTest {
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
  void overwritingOrDeletingALargeValueReadsNothing() {
    replica.index();
    replica.put(0, 100, 1, value(1, 0));
    replica.store.takeBytes();

    replica.put(0, 100, 1, value(2, 9));
    replica.put(0, 100, 1, Row.tombstone(stamp(3)));

    assertEquals(0, replica.store.takeBytes());
    replica.assertIndexed();
  }

  @Test
  void resultsAndTreesEqualThoseOfAReplicaThatReadsEveryRow() throws IOException {
    RandomGenerator random = Randoms.seeded(1);
    replica.index();
    try (IndexedReplica plain = new IndexedReplica(new MemoryRowStore(), directory)) {
      for (int round = 0; round < 300; round++) {
        long now = 10 + 2L * round;
        List<Row> rows = IntStream.range(0, 9).mapToObj(i -> randomRow(random, now)).toList();

        assertEquals(store(plain, rows, true), store(replica, rows, false));
        assertEquals(root(plain), root(replica));
        replica.assertIndexed();
      }
    }
  }

  /** Returns a row whose stamp is often equal to, or earlier than, that of the stored row. */
  private static Row randomRow(RandomGenerator random, long nowMillis) {
    long millis = nowMillis + random.nextInt(5);
    Stamp stamp = new Stamp(HybridTime.ofMillis(millis), 0, 0, random.nextInt(2));
    if (random.nextInt(8) == 0) {
      return Row.tombstone(stamp);
    }
    byte[] value = new byte[StampTable.VALUE_BYTES_MIN + random.nextInt(-1, 5)];
    return new Row(0, random.nextBoolean() ? 0 : millis + 2, stamp, ByteString.copyFrom(value));
  }

  private static List<?> store(IndexedReplica target, List<Row> rows, boolean asRepair) {
    LocalReplica local = asRepair ? target.local.takingOldRows() : target.local;
    var stages =
        IntStream.range(0, rows.size())
            .mapToObj(i -> local.store(key(i % 4, 1), rows.get(i)))
            .toList();
    return stages.stream().map(Await::result).toList();
  }

  private static SliceSum root(IndexedReplica target) {
    return target.writer.trees().of(new KeyspaceSlice(KEYSPACE, 0)).total();
  }

  @Test
  void aPutReadsTheRowOnceAfterARestart() throws IOException {
    replica.put(0, 1, 1, value(2, 0));
    replica.close();
    open();

    assertEquals(Fate.SUPERSEDED, Await.result(replica.local.store(key(0, 1), value(1, 0))).fate());
    replica.put(0, 1, 1, value(3, 0));
    replica.store.takeBytes();
    replica.put(0, 1, 1, value(4, 0));

    assertEquals(0, replica.store.takeBytes());
  }

  @Test
  void expiredValuesAreRemovedWithoutBeingRead() throws Exception {
    replica.index();
    replica.buildTrees(1);
    replica.put(0, 100, 1, value(1, 5));
    replica.put(90, 100, 1, value(2, 50));
    replica.store.takeBytes();

    assertEquals(90, replica.collect(1, 10, 10).removedRows());

    long bytes = replica.store.takeBytes();
    assertTrue(bytes < 100 * 40, bytes + " bytes");
    assertEquals(10, root(replica).rows());
    assertTreeMatchesDisk();
    replica.assertIndexed();
  }

  @Test
  void aPurgeSparesARowThatWasWrittenAfterTheSweepSawItsKey() {
    replica.put(0, 1, 1, value(1, 5));
    var written = replica.local.store(key(0, 1), value(12, 0));
    var purged = replica.local.purge(key(0, 1), 10);

    assertFalse(Await.result(written).hadValue());
    assertTrue(Await.result(purged).superseded());
    assertTrue(Await.result(replica.local.purge(key(0, 1), 20)).superseded());
    assertEquals(Optional.of(value(12, 0)), Await.result(replica.local.read(key(0, 1))));
  }

  @Test
  void aSliceThatHasLeftAndReturnedHasNoEntries() {
    replica.put(0, 1, 1, value(5, 0));
    Await.result(replica.writer.removeSlice(0));
    replica.buildTrees(1);

    assertFalse(Await.result(replica.local.store(key(0, 1), value(6, 0))).hadValue());
    assertTreeMatchesDisk();
  }

  @Test
  void rowsInRangesThatMayBeLostAreReadAgain() {
    replica.put(0, 1, 1, value(1, 0));
    disk.write(new Batch().delete(key(0, 1).toBytes()));
    replica.writer.forgetTrees(List.of(KeyRange.of(Kind.ROW)));
    replica.buildTrees(1);

    replica.put(0, 1, 1, value(2, 0));

    assertTreeMatchesDisk();
  }

  private void assertTreeMatchesDisk() {
    KeyspaceSlice slice = new KeyspaceSlice(KEYSPACE, 0);
    assertEquals(new MerkleTrees(disk, () -> 0).of(slice).total(), root(replica));
  }
}
