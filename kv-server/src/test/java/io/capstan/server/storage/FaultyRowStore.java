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

/** A store with injectable disk faults, which tracks its writes and open views. */
public final class FaultyRowStore implements RowStore {
  private final RowStore store;
  private final List<Batch> written = new ArrayList<>();
  private final Set<View> openViews = ConcurrentHashMap.newKeySet();
  private final Queue<ByteString> scanStarts = new ConcurrentLinkedQueue<>();
  private int writesUntilFailure = Integer.MAX_VALUE;
  private volatile Runnable stall = () -> {};
  private volatile boolean flushFails;
  private volatile byte[] unreadable = {};
  private volatile Supplier<StoreException> readFailure = FaultyRowStore::checksumMismatch;

  public FaultyRowStore(RowStore store) {
    this.store = store;
  }

  /**
   * Makes one write fail without any effect.
   *
   * @param nth the write to fail, where 1 is the next one
   */
  public void failWrite(int nth) {
    writesUntilFailure = nth;
  }

  /** Makes each write wait for an action, which stands for what happens during a stall. */
  public void stallWrites(Runnable meanwhile) {
    stall = meanwhile;
  }

  /** Sets whether flushes fail. */
  public void failFlushes(boolean fail) {
    flushFails = fail;
  }

  /** Makes reads of the key fail with a checksum mismatch. */
  public void damage(byte[] key) {
    failToRead(key, FaultyRowStore::checksumMismatch);
  }

  /** Makes reads of the key fail with an I/O error. */
  public void refuseToRead(byte[] key) {
    failToRead(
        key, () -> new StoreUnreadableException("planted", new IOException("Input/output error")));
  }

  /** Makes reads of the key fail with a transient error until {@link #readAgain}. */
  public void failToReadForNow(byte[] key) {
    failToRead(key, () -> new StoreException("planted", new IOException("Too many open files")));
  }

  /** Clears the injected read failure. */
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

  /** Returns the number of open views. */
  public int openViews() {
    return openViews.size();
  }

  @Override
  public void write(Batch batch) {
    stall.run();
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
