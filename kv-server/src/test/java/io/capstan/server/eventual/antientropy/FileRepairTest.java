package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.TestWriters;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.storage.rocksdb.CrashedRocks;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When a node whose file has failed its checksum may leave its quorums to repair it. */
class FileRepairTest {
  private static final RocksOptions OPTIONS = new RocksOptions(1 << 20, 2, 1 << 20, true);
  private static final byte[] KEY = {1, 2, 3};

  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong spareBytes = new AtomicLong(1 << 20);
  private final ManualScheduler timers = new ManualScheduler();
  private final FakeReplica b = new FakeReplica();
  private final FakeReplica c = new FakeReplica();
  private final Map<String, Replica> others = new HashMap<>(Map.of("b", b, "c", c));
  private RowStore store;
  private ReplicaWriter writer;
  private Completeness completeness;
  private FileRepair repair;

  @BeforeEach
  void damageARow() throws IOException {
    damage("eventual", KEY);
  }

  private void damage(String name, byte[] key) throws IOException {
    Path rows = directory.resolve(name);
    try (RowStore whole = RocksRowStore.open(rows, OPTIONS)) {
      whole.write(new RowStore.Batch().put(key, new byte[100]));
    }
    RocksRowStore.open(rows, OPTIONS).close(); // flushes the write-ahead log to an SST file
    CrashedRocks.damageTables(rows);
    store = RocksRowStore.open(rows, OPTIONS);
    assertThrows(StoreCorruptException.class, () -> store.get(key));
    writer = TestWriters.start(store, Ticker.system(), dropped -> false, Runnable::run, 1 << 20);
    completeness = Completeness.of(FileOps.system(), directory);
    repair =
        new FileRepair(
            store,
            writer,
            completeness,
            node -> Optional.ofNullable(others.get(node)),
            () ->
                Optional.of(
                    List.of(
                        new Held(
                            new KeyspaceSlice(2, 7),
                            QuorumRule.of(List.copyOf(others.keySet()), 2)))),
            spareBytes::get,
            PeerTimeout.of(Duration.ofSeconds(10)),
            nanos::get,
            Randoms.seeded(1),
            Runnable::run,
            timers);
  }

  @AfterEach
  void close() {
    repair.close();
    timers.shutdownNow();
    writer.close();
    store.close();
    b.close();
    c.close();
  }

  private void aMinutePasses() {
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    timers.tick();
  }

  private void assertRepairWaits() {
    aMinutePasses();
    assertTrue(repair.isCorrupt());
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void repairWaitsForAllOtherReplicasAndThenRecordsTheLoss() {
    c.outOfReach(true);
    assertRepairWaits();
    c.outOfReach(false).failing(Failure.NOT_CAUGHT_UP);
    assertRepairWaits();
    c.failing(false);
    aMinutePasses();

    assertEquals(1, repair.repairs());
    assertFalse(repair.isCorrupt());
    assertTrue(completeness.loss().orElseThrow().found().contains("checksum"));
    Await.until("rows are written again", () -> writer.failure().isEmpty());
  }

  @Test
  void otherSlicesKeepTheirTrees() {
    KeyspaceSlice intact = new KeyspaceSlice(-1, 7);
    var tree = writer.trees().of(intact);

    aMinutePasses();

    assertEquals(1, repair.repairs());
    Await.until("rows are written again", () -> writer.failure().isEmpty());
    assertEquals(Optional.of(tree), writer.trees().find(intact));
  }

  @ParameterizedTest
  @EnumSource(names = {"HINT", "LEAF_INDEX"})
  void aBlockWithoutRowsNeedsNoOtherReplicaAndIsNoLoss(RowKey.Kind kind) throws IOException {
    repair.close();
    writer.close();
    store.close();
    damage("other", new RowKey(kind, 0, 0, ByteString.copyFromUtf8("\1b")).toBytes());
    others.clear();

    aMinutePasses();

    assertFalse(repair.isCorrupt());
    assertEquals(Optional.empty(), completeness.loss());
    Await.until("rows are written again", () -> writer.failure().isEmpty());
  }

  @Test
  void repairWaitsForEnoughFreeDiskSpace() {
    spareBytes.set(10);
    assertRepairWaits();
  }

  @Test
  void repairDoesNotStartWithOnlyTwoReplicas() {
    others.remove("c");
    assertRepairWaits();
  }

  @Test
  void repairWaitsIfAPeerIsAlsoAboutToRepair() {
    others.put("c", repair.guard(c)); // c responds like a node that is about to repair
    assertRepairWaits();
    assertEquals(Await.result(c.sum(2, 7)), Await.result(repair.guard(c).sum(2, 7)));
  }
}
