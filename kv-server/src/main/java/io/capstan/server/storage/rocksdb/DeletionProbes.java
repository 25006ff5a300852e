package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Change;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.StoreException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scans around a sample of the deleted rows and index records, which fill the {@link EmptyRanges}
 * while they form. Otherwise, all readers that first reach a long run of tombstones would step over
 * it at once. Thread-safe.
 */
final class DeletionProbes {
  private static final Logger LOG = LoggerFactory.getLogger(DeletionProbes.class);

  private static final int DELETES_PER_PROBE = 2048;

  private final AtomicLong deletes = new AtomicLong();

  /** Passes on the key of a change if it is to be probed once the change is visible. */
  void sample(Change change, Consumer<byte[]> sampled) {
    if (change instanceof Change.Delete delete
        && (RowKey.Kind.ROW.isKindOf(delete.key()) || RowKey.Kind.INDEX.isKindOf(delete.key()))
        && delete.key().length >= RowKey.PREFIX_BYTES
        && deletes.incrementAndGet() % DELETES_PER_PROBE == 0) {
      sampled.accept(delete.key());
    }
  }

  /** Finds the live rows on both sides of a key. A failure must not fail the finished write. */
  static void probe(RowStore store, byte[] key) {
    RowKey row = RowKey.parse(key);
    KeyRange all =
        KeyRange.of(
            new RowKey(row.kind(), row.keyspaceIncarnation(), row.shard(), ByteString.EMPTY));
    try (RowStore.View view = store.uncachedSnapshot()) {
      view.scanEach(List.of(new KeyRange(all.from(), key)), ScanOrder.REVERSE, PageLimit.FIRST, 0);
      view.scanEach(List.of(new KeyRange(key, all.to())), ScanOrder.FORWARD, PageLimit.FIRST, 0);
    } catch (StoreException | IllegalStateException e) {
      LOG.debug("Could not scan around a deleted row", e);
    }
  }
}
