package io.capstan.server.storage.cache;

import io.capstan.log.v1.Batch;
import io.capstan.server.storage.Damage;
import io.capstan.server.storage.DiskSpace;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.Staging;
import io.capstan.v1.Change;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A store whose point lookups of user rows, history records and applied positions go through a
 * {@link RowCache}. Snapshots read the underlying store.
 *
 * <p>The cache is not observable: a lookup never returns an older value than an earlier lookup or
 * snapshot did. A batch marks its keys as being written until both the store and the cache have the
 * new values, and lookups of marked keys bypass the cache. Operations that change unlisted keys,
 * such as a range deletion, make all lookups bypass the cache and then clear it.
 *
 * <p>Thread-safe, provided that each key has one writer at a time. Callers must not modify the
 * arrays that they pass or receive.
 */
public final class CachedRowStore implements RowStore {
  /** The number of marks. Keys share marks by hash, which only causes needless bypasses. */
  private static final int MARKS = 1 << 14;

  private final RowStore store;
  private final RowCache cache;
  private final Function<byte[], byte @Nullable []> load;
  private final AtomicIntegerArray writing = new AtomicIntegerArray(MARKS);
  private final AtomicInteger bulkChanges = new AtomicInteger();

  /** Wraps a store. Stores may share a cache if they have no key in common. */
  public CachedRowStore(RowStore store, RowCache cache) {
    this.store = store;
    this.cache = cache;
    this.load = store::get;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return mayUseCache(key) ? cache.get(key, load) : store.get(key);
  }

  @Override
  public byte @Nullable [] getCached(byte[] key) {
    return mayUseCache(key) ? cache.getCached(key) : UNCACHED;
  }

  private boolean mayUseCache(byte[] key) {
    return isCached(key) && bulkChanges.get() == 0 && writing.get(mark(key)) == 0;
  }

  private static boolean isCached(byte[] key) {
    return Kind.ROW.isKindOf(key) || Kind.APPLIED.isKindOf(key) || Kind.HISTORY.isKindOf(key);
  }

  private static int mark(byte[] key) {
    return Arrays.hashCode(key) & (MARKS - 1);
  }

  @Override
  public void write(Batch batch) {
    if (batch.hasGenerators()) {
      changeInBulk(() -> store.write(batch));
      return;
    }
    List<Change> changes = batch.changes();
    int[] marks = new int[changes.size()];
    int marked = 0;
    for (Change change : changes) {
      if (change instanceof Change.DeleteRange range && mayBeCached(range)) {
        changeInBulk(() -> store.write(batch));
        return;
      }
      byte[] key = cachedKey(change);
      if (key != null) {
        marks[marked++] = mark(key);
      }
    }
    addToMarks(marks, marked, 1);
    try {
      writeThrough(batch);
    } finally {
      addToMarks(marks, marked, -1);
    }
  }

  /** Returns true if the range overlaps a kind of key that is cached. */
  private static boolean mayBeCached(Change.DeleteRange range) {
    return !Kind.APPLIED.sortsBefore(range.from())
        || (!Kind.HISTORY.sortsBefore(range.from()) && Kind.HINT_TOTAL.sortsBefore(range.to()));
  }

  private static byte @Nullable [] cachedKey(Change change) {
    if (change instanceof Change.Put put && isCached(put.key())) {
      return put.key();
    }
    return change instanceof Change.Delete delete && isCached(delete.key()) ? delete.key() : null;
  }

  private void addToMarks(int[] marks, int count, int delta) {
    for (int i = 0; i < count; i++) {
      writing.addAndGet(marks[i], delta);
    }
  }

  private void writeThrough(Batch batch) {
    boolean coherent = false;
    try {
      store.write(batch);
      for (Change change : batch.changes()) {
        byte[] key = cachedKey(change);
        if (key != null) {
          cache.update(key, change instanceof Change.Put put ? put.value() : null);
        }
      }
      coherent = true;
    } finally {
      if (!coherent) { // a failed write may have taken effect
        cache.clear();
      }
    }
  }

  private void changeInBulk(Runnable change) {
    bulkChanges.incrementAndGet();
    try {
      change.run();
    } finally {
      cache.clear();
      bulkChanges.decrementAndGet();
    }
  }

  @Override
  public void putDurably(byte[] key, byte[] value) {
    if (isCached(key)) {
      changeInBulk(() -> store.putDurably(key, value));
    } else {
      store.putDurably(key, value);
    }
  }

  @Override
  public void reopen() {
    changeInBulk(store::reopen);
  }

  @Override
  public void salvage(BiConsumer<RowStore, List<KeyRange>> beforeReplacing) {
    changeInBulk(() -> store.salvage(beforeReplacing));
  }

  @Override
  public void replace(List<RowKey> prefixes, Path directory) {
    changeInBulk(() -> store.replace(prefixes, directory));
  }

  @Override
  public void close() {
    bulkChanges.incrementAndGet(); // permanently, because a successor may refill the cache
    changeInBulk(store::close);
  }

  @Override
  public View snapshot() {
    return store.snapshot();
  }

  @Override
  public View uncachedSnapshot() {
    return store.uncachedSnapshot();
  }

  @Override
  public byte @Nullable [] getFlushed(byte[] key) {
    return store.getFlushed(key);
  }

  @Override
  public void flush() {
    store.flush();
  }

  @Override
  public long diskBytes() {
    return store.diskBytes();
  }

  @Override
  public long fileBytes() {
    return store.fileBytes();
  }

  @Override
  public long diskBytes(List<RowKey> prefixes) {
    return store.diskBytes(prefixes);
  }

  @Override
  public DiskSpace space() {
    return store.space();
  }

  @Override
  public Optional<String> damage() {
    return store.damage();
  }

  @Override
  public Damage assessDamage() {
    return store.assessDamage();
  }

  @Override
  public Staging stage() {
    return new CachedStaging(store.stage(), cache, bulkChanges);
  }

  @Override
  public void checkpoint(Path directory) {
    store.checkpoint(directory);
  }
}
