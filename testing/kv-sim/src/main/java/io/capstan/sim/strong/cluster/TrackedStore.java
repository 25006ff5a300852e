package io.capstan.sim.strong.cluster;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.ShardContents;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A memory store that counts its open views, each of which would retain files in RocksDB. */
final class TrackedStore implements RowStore {
  private final MemoryRowStore rows;
  private int openViews;

  TrackedStore(MemoryRowStore rows) {
    this.rows = rows;
  }

  TrackedStore afterCrash() {
    return new TrackedStore(rows.afterCrash());
  }

  int openViews() {
    return openViews;
  }

  /** Returns all keys and values of a shard. */
  List<ByteString> contents(int shard) {
    List<ByteString> contents = new ArrayList<>();
    try (View view = rows.snapshot()) {
      for (RowKey prefix : ShardContents.prefixes(view, new ShardKeys(shard))) {
        for (Entry entry : view.entries(prefix, new PageLimit(256, 1 << 20))) {
          contents.add(ByteString.copyFrom(entry.key()));
          contents.add(ByteString.copyFrom(entry.value()));
        }
      }
    }
    return contents;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return rows.get(key);
  }

  @Override
  public void write(Batch batch) {
    rows.write(batch);
  }

  @Override
  public void flush() {
    rows.flush();
  }

  @Override
  public void close() {
    rows.close();
  }

  @Override
  public View snapshot() {
    View view = rows.snapshot();
    openViews++;
    return new View() {
      private boolean closed;

      @Override
      public byte @Nullable [] get(byte[] key) {
        return view.get(key);
      }

      @Override
      public List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
        return view.scan(from, to, order, limit);
      }

      @Override
      public void close() {
        openViews -= closed ? 0 : 1;
        closed = true;
        view.close();
      }
    };
  }
}
