package io.capstan.server.eventual.merkle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.replica.TestWriters;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks incrementally updated Merkle trees against a full scan of the rows. */
@Timeout(60)
class MerkleTreesTest {
  private static final KeyspaceSlice SLICE = new KeyspaceSlice(2, 7);
  private static final int SEED = 5;

  private final MemoryRowStore store = new MemoryRowStore();
  private final ReplicaWriter writer =
      TestWriters.start(store, Ticker.system(), dropped -> false, Runnable::run, 1 << 20);
  private final SplittableRandom random = new SplittableRandom(SEED);

  @AfterEach
  void close() {
    writer.close();
    store.close();
  }

  private static ReplicaKey key(int number) {
    return new ReplicaKey(2, 7, ByteString.copyFromUtf8("k" + number));
  }

  private static Row row(long millis, boolean deleted) {
    Stamp stamp = new Stamp(HybridTime.ofMillis(millis), 0, 0, millis);
    return deleted ? Row.tombstone(stamp) : Row.of(stamp, ByteString.copyFromUtf8("v" + millis));
  }

  private void write(int keys, int writes) {
    for (int i = 0; i < writes; i++) {
      byte[] key = key(random.nextInt(keys)).toBytes();
      Row row = row(random.nextInt(1000), random.nextInt(4) == 0);
      Await.result(writer.store(key, row, Duration.ZERO));
    }
  }

  private SliceSum onDisk() {
    return new SliceRows(store).sum(2, 7, 0);
  }

  private MerkleTree rebuiltTree() {
    return new MerkleTrees(store, Ticker.system()).of(SLICE);
  }

  @Test
  void aLoadedTreeTracksWritesAndRemovals() {
    write(500, 1000);
    MerkleTree tree = writer.trees().of(SLICE);
    assertEquals(onDisk(), tree.total());
    write(700, 1000);
    Await.result(writer.remove(key(1).toBytes(), held(1).version(), Duration.ZERO));
    assertEquals(onDisk(), tree.total());
    assertEquals(rebuiltTree().deleted(), tree.deleted());
  }

  /** Otherwise a new replica that lacks the row would appear to be complete. */
  @Test
  void aDigestNeverOmitsARowThatIsBeingOverwritten() {
    write(1, 1);
    MerkleTree tree = writer.trees().of(SLICE);
    ByteString slowToHash = ByteString.copyFrom(new byte[256 << 10]);
    for (int millis = 1000; millis < 1100; millis++) {
      Row row = Row.of(new Stamp(HybridTime.ofMillis(millis), 0, 0, 0), slowToHash);
      var stored = writer.store(key(0).toBytes(), row, Duration.ZERO).toCompletableFuture();
      while (!stored.isDone()) {
        assertEquals(1, tree.total().rows());
      }
      Await.result(stored);
    }
  }

  @Test
  void aTreeThatARequestNeedsIsBuiltWithinTheBudgetAndDelaysNoWrite() {
    write(100, 100);
    AtomicLong charged = new AtomicLong();
    writer
        .trees()
        .setBudget(bytes -> {
          charged.addAndGet(bytes);
          write(200, 10);
        });
    SliceSum built = writer.trees().of(SLICE).total();
    assertTrue(charged.get() > 0);
    assertEquals(onDisk(), built);
  }

  @Test
  void aScrubFindsACorruptRow() {
    MerkleTrees trees = new MerkleTrees(store, Ticker.system());
    write(1, 1);
    SliceSum whole = trees.of(SLICE).total();
    store.write(new RowStore.Batch().put(key(0).toBytes(), new byte[20]));
    assertEquals(whole, trees.of(SLICE).total());
    assertThrows(CorruptRowException.class, () -> trees.scrub(SLICE, IoBudget.UNLIMITED));

    assertThrows(CorruptRowException.class, () -> trees.of(SLICE));
    assertEquals(List.of(ByteString.copyFrom(key(0).toBytes())), trees.takeCorrupt());
  }

  private Row held(int number) {
    Await.result(writer.store(key(number).toBytes(), row(5000, false), Duration.ZERO));
    return new SliceRows(store).get(key(number)).orElseThrow();
  }

  @Test
  void rowsThatAreWrittenWhileTheSliceIsReadAreInTheTree() {
    write(200, 200);
    for (int round = 0; round < 50; round++) {
      writer.trees().forget(SLICE::equals);
      List<CompletionStage<Stored>> writes = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        byte[] key = key(random.nextInt(300)).toBytes();
        writes.add(writer.store(key, row(random.nextInt(100_000), false), Duration.ofHours(1)));
      }
      MerkleTree tree = writer.trees().of(SLICE);
      writes.forEach(Await::result);
      assertEquals(onDisk(), tree.total());
    }
  }

  @Test
  void theTreesOfRemovedSlicesAreForgotten() {
    write(50, 100);
    assertTrue(writer.trees().of(SLICE).total().rows() > 0);
    Await.result(writer.removeSlice(7));
    assertEquals(SliceSum.EMPTY, writer.trees().of(SLICE).total());
  }

  @Test
  void onlyTheChangedLeafDiffers() {
    write(2000, 5000);
    MerkleTree before = rebuiltTree();
    Await.result(writer.store(key(3).toBytes(), row(9000, false), Duration.ZERO));
    MerkleTree after = writer.trees().of(SLICE);
    int bits = after.answer(request(Subranges.ALL, 0)).leafBits();
    Subranges differing =
        Subranges.ALL.differing(
            bits,
            before.answer(request(Subranges.ALL, bits)).sums(),
            after.answer(request(Subranges.ALL, bits)).sums());
    assertEquals(1, differing.numbers().cardinality());
    assertTrue(differing.include(key(3).key()));
    assertTrue(bits >= 9, "leaves of a few rows, not " + bits + " bits");
  }

  private static MerkleRequest request(Subranges subranges, int below) {
    return new MerkleRequest(2, 7, subranges, below, SEED, false);
  }

  @Test
  void aTreeTracksItsEarliestTombstoneOrExpiry() {
    MerkleTree tree = writer.trees().of(SLICE);
    Await.result(writer.store(key(1).toBytes(), row(10, false), Duration.ZERO));
    assertEquals(Long.MAX_VALUE, tree.removableFromMillis());
    Row expiring = new Row(0, 70, row(20, false).version(), ByteString.EMPTY);
    Await.result(writer.store(key(2).toBytes(), expiring, Duration.ZERO));
    assertEquals(70, tree.removableFromMillis());
    Await.result(writer.store(key(3).toBytes(), row(30, true), Duration.ZERO));
    assertEquals(30, tree.removableFromMillis());
    assertEquals(1, tree.deleted());
    assertEquals(List.of(), writer.trees().takeCorrupt());
  }
}
