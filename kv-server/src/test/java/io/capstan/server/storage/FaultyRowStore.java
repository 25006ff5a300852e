package io.capstan.server.storage;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A store whose disk fails on demand, and which remembers what was written and which views are
 * open.
 */
public final class FaultyRowStore implements RowStore {
  private final RowStore store;
  private final List<Batch> written = new ArrayList<>();
  private final Set<View> openViews = ConcurrentHashMap.newKeySet();
  private final Queue<ByteString> scanStarts = new ConcurrentLinkedQueue<>();
  private int writesUntilFailure = Integer.MAX_VALUE;
  private volatile boolean flushFails;
  private volatile byte[] unreadable = {};
  private volatile Supplier<StoreException> readFailure = FaultyRowStore::checksumMismatch;

  public FaultyRowStore(RowStore store) {
    this.store = store;
  }

  /**
   * Fails one write, and leaves nothing of it.
   *
   * @param nth 1: the next write
   */
  public void failWrite(int nth) {
    writesUntilFailure = nth;
  }

  /** From now on, or no longer, nothing written gets to the disk. */
  public void failFlushes(boolean fail) {
    flushFails = fail;
  }

  /** From now on the row of this key lies in a block that is damaged. */
  public void damage(byte[] key) {
    failToRead(key, FaultyRowStore::checksumMismatch);
  }

  /** From now on the row of this key lies in a block that the disk does not give back. */
  public void refuseToRead(byte[] key) {
    failToRead(
        key, () -> new StoreUnreadableException("planted", new IOException("Input/output error")));
  }

  /** Until {@link #readAgain} the row of this key cannot be read, though its block is whole. */
  public void failToReadForNow(byte[] key) {
    failToRead(key, () -> new StoreException("planted", new IOException("Too many open files")));
  }

  /** All rows can be read from now on. */
  public void readAgain() {
    unreadable = new byte[0];
  }

  private void failToRead(byte[] key, Supplier<StoreException> failure) {
    readFailure = failure;
    unreadable = key.clone();
  }

  private static StoreException checksumMismatch() {
    return new StoreCorruptException(Path.of("planted"), new IOException("checksum mismatch"));
  }

  /** Every batch that reached the store. */
  public List<Batch> written() {
    return List.copyOf(written);
  }

  /** Returns the first key of the range of every scan so far. */
  public List<ByteString> scanStarts() {
    return List.copyOf(scanStarts);
  }

  /** Views that nobody has closed yet. */
  public int openViews() {
    return openViews.size();
  }

  @Override
  public void write(Batch batch) {
    writesUntilFailure--;
    if (writesUntilFailure == 0) {
      throw new StoreException("planted", new IOException("No space left on device"));
    }
    store.write(batch);
    written.add(batch);
    for (Change change : batch.changes()) {
      if (change instanceof Change.Put put && Arrays.equals(put.key(), unreadable)) {
        unreadable = new byte[0];
      }
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    requireReadable(key);
    return store.get(key);
  }

  private void requireReadable(byte[] key) {
    if (Arrays.equals(key, unreadable)) {
      throw readFailure.get();
    }
  }

  @Override
  public View snapshot() {
    View counted = new CountedView(store.snapshot());
    openViews.add(counted);
    return counted;
  }

  @Override
  public void flush() {
    if (flushFails) {
      throw new StoreException("planted", new IOException("Input/output error"));
    }
    store.flush();
  }

  @Override
  public void reopen() {
    store.reopen();
  }

  @Override
  public void close() {
    store.close();
  }

  private final class CountedView implements View {
    private final View view;

    CountedView(View view) {
      this.view = view;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      return view.get(key);
    }

    @Override
    public List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
      scanStarts.add(ByteString.copyFrom(from));
      List<Entry> page = view.scan(from, to, order, limit);
      page.forEach(entry -> requireReadable(entry.key()));
      return page;
    }

    @Override
    public void close() {
      openViews.remove(this);
      view.close();
    }
  }
}
