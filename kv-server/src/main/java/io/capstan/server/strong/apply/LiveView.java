package io.capstan.server.strong.apply;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ScanOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A view of a store's current contents, whose lookups use the row cache. It is consistent only
 * while the records that it reads are not being written.
 */
record LiveView(RowStore store) implements RowStore.View {
  @Override
  public byte @Nullable [] get(byte[] key) {
    return store.get(key);
  }

  @Override
  public List<RowStore.Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
    try (RowStore.View snapshot = store.snapshot()) {
      return snapshot.scan(from, to, order, limit);
    }
  }

  @Override
  public void close() {}
}
