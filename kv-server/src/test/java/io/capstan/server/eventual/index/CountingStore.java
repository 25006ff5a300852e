package io.capstan.server.eventual.index;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.ScanOrder;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A store that counts the bytes of the keys and values that are read from it. */
final class CountingStore implements RowStore {
  private final RowStore store;
  private final AtomicLong bytes = new AtomicLong();

  /** Discards batches, like a store that is reopened before it syncs them. */
  volatile boolean losesWrites;

  CountingStore(RowStore store) {
    this.store = store;
  }

  /** Returns the bytes read since the last call. */
  long takeBytes() {
    return bytes.getAndSet(0);
  }

  private byte @Nullable [] counted(byte[] key, byte @Nullable [] value) {
    bytes.addAndGet(key.length + (value == null ? 0L : value.length));
    return value;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return counted(key, store.get(key));
  }

  @Override
  public void write(Batch batch) {
    if (!losesWrites) {
      store.write(batch);
    }
  }

  @Override
  public View snapshot() {
    View view = store.snapshot();
    return new View() {
      @Override
      public byte @Nullable [] get(byte[] key) {
        return counted(key, view.get(key));
      }

      @Override
      public List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
        List<Entry> page = view.scan(from, to, order, limit);
        bytes.addAndGet(from.length + page.stream().mapToLong(Entry::bytes).sum());
        return page;
      }

      @Override
      public void close() {
        view.close();
      }
    };
  }

  @Override
  public void flush() {
    store.flush();
  }

  @Override
  public void close() {
    store.close();
  }
}
