package io.capstan.server.eventual.replica;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.StoreException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The row and byte counts of the hints for each node. They are persisted in the same batch as the
 * hints, so that no scan is needed to obtain them.
 *
 * <p>Thread safety: modified only by the {@link WriterPartition} that writes hints; readable from
 * any thread.
 */
public final class HintTotals {
  private static final Logger LOG = LoggerFactory.getLogger(HintTotals.class);
  private static final int STEP_ROWS = 1000;
  private static final long STEP_BYTES = 1 << 20;

  private final Map<String, Total> totals = new ConcurrentHashMap<>();

  /** A hint count, and the size of the keys and payloads without storage overhead. */
  public record Total(long rows, long bytes) {
    static final Total NONE = new Total(0, 0);

    Total plus(Total more) {
      return new Total(rows + more.rows, bytes + more.bytes);
    }

    private Total minus(Total less) {
      return new Total(rows - less.rows, bytes - less.bytes);
    }
  }

  /** Loads the stored totals, or counts the hints if the totals are missing or invalid. */
  public static HintTotals of(RowStore store) {
    HintTotals totals = new HintTotals();
    totals.readAgain(store);
    return totals;
  }

  /** Reloads the totals from the store, which may have lost recent writes in a failure. */
  void readAgain(RowStore store) {
    totals.clear();
    if (!loadStored(store)) {
      count(store);
    }
  }

  /** Loads the stored totals. Returns false if they are missing or unreadable. */
  private boolean loadStored(RowStore store) {
    try {
      if (store.get(key("").toBytes()) == null) {
        return false;
      }
      RowKey all = new RowKey(Kind.HINT_TOTAL, 0, 0, ByteString.EMPTY);
      read(store, all, entry -> value(entry.value()));
      return true;
    } catch (StoreException e) {
      LOG.warn("Cannot read the stored hint totals; recounting the hints", e);
      totals.clear();
      return false;
    }
  }

  /** Invalidates the stored totals, so that the next load recounts the hints. */
  public static void invalidate(RowStore store) {
    store.write(new RowStore.Batch().delete(key("").toBytes()));
  }

  public Total of(String node) {
    return totals.getOrDefault(node, Total.NONE);
  }

  public Map<String, Total> all() {
    return Map.copyOf(totals);
  }

  Changes newChanges() {
    return new Changes();
  }

  /** The effect of one batch on the totals. */
  final class Changes {
    private final Map<String, Total> changes = new HashMap<>();

    /** Records that one hint replaces another. Either is null if absent. */
    void changed(RowKey hint, @Nullable Row before, @Nullable Row after) {
      Total change = size(hint, after).minus(size(hint, before));
      changes.merge(node(hint), change, Total::plus);
    }

    /** Records that all hints for a node are deleted, including those added in this batch. */
    void removed(RowKey prefix) {
      String node = node(prefix);
      changes.put(node, Total.NONE.minus(of(node)));
    }

    /** Adds the updated totals to the batch. */
    void addTo(RowStore.Batch batch) {
      changes.forEach((node, change) -> put(batch, node, of(node).plus(change)));
      if (!changes.isEmpty()) {
        put(batch, "", Total.NONE);
      }
    }

    /** Updates the totals, once the batch is written. */
    void commit() {
      changes.forEach((node, change) -> totals.merge(node, change, Total::plus));
    }
  }

  private void count(RowStore store) {
    RowKey all = new RowKey(Kind.HINT, 0, 0, ByteString.EMPTY);
    try {
      read(store, all, HintTotals::size);
    } catch (StoreException e) {
      LOG.warn("Some hints are unreadable and are not counted", e);
    }
    RowStore.Batch batch = new RowStore.Batch();
    RowKey old = new RowKey(Kind.HINT_TOTAL, 0, 0, ByteString.EMPTY);
    batch.deleteRange(old.toBytes(), old.toPrefixEndBytes());
    totals.forEach((node, total) -> put(batch, node, total));
    store.write(put(batch, "", Total.NONE));
  }

  private interface Reader {
    Total total(RowStore.Entry entry);
  }

  private void read(RowStore store, RowKey prefix, Reader reader) {
    try (RowStore.View view = store.uncachedSnapshot()) {
      for (RowStore.Entry entry : view.entries(prefix, new PageLimit(STEP_ROWS, STEP_BYTES))) {
        totals.merge(node(RowKey.parse(entry.key())), reader.total(entry), Total::plus);
      }
    }
    totals.remove("");
  }

  private static Total size(RowStore.Entry entry) {
    RowKey hint = RowKey.parse(entry.key());
    try {
      return size(hint, RowCodec.decode(entry.key(), entry.value()));
    } catch (CorruptRowException e) {
      return new Total(1, hint.rest().size()); // delivery will detect the corruption
    }
  }

  private static Total size(RowKey hint, @Nullable Row row) {
    return row == null
        ? Total.NONE
        : new Total(1, (long) hint.rest().size() + row.payload().size());
  }

  /** Returns the node id of a hint key or totals key. Both start with the length-prefixed id. */
  private static String node(RowKey key) {
    return key.rest().substring(1, 1 + Byte.toUnsignedInt(key.rest().byteAt(0))).toStringUtf8();
  }

  private static RowKey key(String node) {
    ByteString id = ByteString.copyFromUtf8(node);
    return new RowKey(
        Kind.HINT_TOTAL, 0, 0, ByteString.copyFrom(new byte[] {(byte) id.size()}).concat(id));
  }

  private static RowStore.Batch put(RowStore.Batch batch, String node, Total total) {
    ByteBuffer value =
        ByteBuffer.allocate(2 * Long.BYTES).putLong(total.rows()).putLong(total.bytes());
    return batch.put(key(node).toBytes(), value.array());
  }

  private static Total value(byte[] value) {
    ByteBuffer bytes = ByteBuffer.wrap(value);
    return new Total(bytes.getLong(), bytes.getLong());
  }
}
