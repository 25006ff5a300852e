package io.capstan.server.storage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link RowStore} for tests and simulation, with copy-on-write snapshots. It needs no
 * disk or native code, and can simulate a crash. Thread-safe: one lock guards the map.
 */
public final class MemoryRowStore implements RowStore {
  private NavigableMap<byte[], byte[]> rows;
  private NavigableMap<byte[], byte[]> flushed;
  // True if the map is shared with a view or with the flushed state.
  private boolean shared = true;
  private boolean closed;
  private long flushesBegun;
  private long latestFlushEnded;

  public MemoryRowStore() {
    this(new TreeMap<>(Arrays::compareUnsigned));
  }

  private MemoryRowStore(NavigableMap<byte[], byte[]> flushed) {
    this.rows = flushed;
    this.flushed = flushed;
  }

  /** Returns a store that contains only the flushed data, as after a crash. */
  public synchronized MemoryRowStore afterCrash() {
    return new MemoryRowStore(flushed);
  }

  @Override
  public synchronized byte @Nullable [] get(byte[] key) {
    requireOpen();
    return get(rows, key);
  }

  @Override
  public synchronized void write(Batch batch) {
    requireOpen();
    if (shared) {
      rows = new TreeMap<>(rows);
      shared = false;
    }
    batch.changes().forEach(this::apply);
  }

  @Override
  public synchronized View snapshot() {
    requireOpen();
    shared = true;
    return new MemoryView(rows);
  }

  @Override
  public synchronized void flush() {
    prepareFlush().run();
  }

  /** Returns an action that makes the writes so far durable, but no later ones. */
  public synchronized Runnable prepareFlush() {
    requireOpen();
    shared = true;
    NavigableMap<byte[], byte[]> covered = rows;
    long number = ++flushesBegun;
    return () -> endFlush(number, covered);
  }

  private synchronized void endFlush(long number, NavigableMap<byte[], byte[]> covered) {
    if (number > latestFlushEnded) {
      latestFlushEnded = number;
      flushed = covered;
    }
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      flush();
      closed = true;
    }
  }

  private void apply(Change change) {
    if (change instanceof Change.Put put) {
      rows.put(put.key().clone(), put.value().clone());
    } else if (change instanceof Change.Delete delete) {
      rows.remove(delete.key());
    } else if (change instanceof Change.DeleteRange range) {
      rows.subMap(range.from(), range.to()).clear();
    } else {
      throw new AssertionError(change);
    }
  }

  private synchronized void requireOpen() {
    if (closed) {
      throw new StoreClosedException("the store is closed");
    }
  }

  private static byte @Nullable [] get(Map<byte[], byte[]> rows, byte[] key) {
    byte[] value = rows.get(key);
    return value == null ? null : value.clone();
  }

  private final class MemoryView implements View {
    private final NavigableMap<byte[], byte[]> rows;
    private volatile boolean ended;

    MemoryView(NavigableMap<byte[], byte[]> rows) {
      this.rows = rows;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      requireUsable();
      return MemoryRowStore.get(rows, key);
    }

    @Override
    public List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
      requireUsable();
      List<Entry> page = new ArrayList<>();
      if (Arrays.compareUnsigned(from, to) >= 0) {
        return page;
      }
      long bytes = 0;
      NavigableMap<byte[], byte[]> range = rows.subMap(from, true, to, false);
      var inOrder = order == ScanOrder.FORWARD ? range : range.descendingMap();
      for (Map.Entry<byte[], byte[]> row : inOrder.entrySet()) {
        if (page.size() == limit.rows() || bytes >= limit.bytes()) {
          break;
        }
        Entry entry = new Entry(row.getKey().clone(), row.getValue().clone());
        page.add(entry);
        bytes += entry.bytes();
      }
      return page;
    }

    @Override
    public void close() {
      ended = true;
    }

    private void requireUsable() {
      requireOpen();
      if (ended) {
        throw new StoreClosedException("the view is closed");
      }
    }
  }
}
