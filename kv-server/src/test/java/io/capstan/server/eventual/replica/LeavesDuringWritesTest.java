package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Batch;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Asks a replica for a leaf while its writer is blocked on the disk. */
@Timeout(60)
class LeavesDuringWritesTest {
  private static final ReplicaKey WRITTEN = new ReplicaKey(2, 7, ByteString.copyFromUtf8("a"));
  private static final ReplicaKey OTHER = new ReplicaKey(2, 7, ByteString.copyFromUtf8("b"));

  private final CompletableFuture<Boolean> stalled = new CompletableFuture<>();
  private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
  private volatile String stallsIn = "";

  @ParameterizedTest
  @CsvSource({"write, PT0S", "write, PT1H", "flush, PT0S"})
  void onlyTheRowBeingWrittenOrSyncedCannotBeConfirmed(String step, Duration syncWithin) {
    RowStore store = new StallingStore();
    try (ReplicaWriter writer =
        TestWriters.start(store, Ticker.system(), dropped -> false, Runnable::run, 1 << 20)) {
      Replica replica =
          new LocalReplica(
              writer,
              new SliceRows(store),
              keyspace -> syncWithin,
              Runnable::run,
              Runnable::run,
              Optional::empty,
              Ticker.system());
      var unused = Await.result(replica.sum(2, 7));
      stallsIn = step;
      var stored =
          replica.store(WRITTEN, Row.tombstone(new Stamp(HybridTime.ofMillis(1), 0, 0, 0)));
      Await.result(stalled);

      assertFalse(hasLeaf(replica, WRITTEN));
      assertTrue(hasLeaf(replica, OTHER));

      resumed.complete(true);
      Await.result(stored);
      assertTrue(hasLeaf(replica, WRITTEN));
    } finally {
      resumed.complete(true);
    }
  }

  private static boolean hasLeaf(Replica replica, ReplicaKey key) {
    LeafRead leaf = replica.leaf(key, MerkleTree.BITS_MAX);
    return leaf != null && leaf.isValid();
  }

  private final class StallingStore implements RowStore {
    private final RowStore rows = new MemoryRowStore();

    private void reached(String step) {
      if (step.equals(stallsIn)) {
        stalled.complete(true);
        resumed.join();
      }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return rows.get(key);
    }

    @Override
    public void write(Batch batch) {
      rows.write(batch);
      reached("write");
    }

    @Override
    public View snapshot() {
      return rows.snapshot();
    }

    @Override
    public void flush() {
      reached("flush");
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
