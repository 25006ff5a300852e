package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.Damage;
import io.capstan.server.storage.DiskSpace;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.Staging;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreFullException;
import io.capstan.server.storage.StoreUnreadableException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.WriteBatch;

/**
 * A {@link RowStore} backed by RocksDB. It uses a single column family, so each batch goes to one
 * memtable and a crash leaves the store at a batch boundary even without a write-ahead log.
 *
 * <p>To prevent use of freed native memory, every call, including calls on views, holds a shared
 * lock, and {@link #close} acquires the lock exclusively before freeing anything. Thread-safe.
 * Every method may block on disk I/O.
 */
public final class RocksRowStore implements RowStore {
  private static final byte[] FIRST_KEY = {};

  /** An upper bound on all keys, which start with a small kind byte. */
  static final byte[] BEHIND_ALL_KEYS = {(byte) 0xFF};

  private final Path directory;
  private final RocksOptions options;
  private final ReadWriteLock lifetime = new ReentrantReadWriteLock();
  private final Set<RocksView> views = ConcurrentHashMap.newKeySet();
  private final ManualCompaction compaction = new ManualCompaction();
  private final RocksSpace space;
  private final DeletionProbes probes = new DeletionProbes();
  private final CorruptFiles corruptFiles = new CorruptFiles();
  // Written under the exclusive lock. Null if closed, or not yet reopened after a failure.
  private @Nullable OpenRocks rocks;
  private volatile boolean closed;
  private volatile boolean hasUnreadableFile;

  static {
    RocksLibrary.load();
  }

  private RocksRowStore(Path directory, RocksOptions options, OpenRocks rocks) {
    this.directory = directory;
    this.options = options;
    this.rocks = rocks;
    this.space = new RocksSpace(this, directory, compaction, options.compactionBytes());
  }

  /**
   * Opens the store in a directory, creating it if it does not exist.
   *
   * @param directory the store's directory, whose parent must exist
   * @throws StoreCorruptException if files are corrupt or missing, or synced writes were lost
   * @throws StoreException if the store cannot be opened for another reason
   */
  public static RocksRowStore open(Path directory, RocksOptions options) {
    RocksStaging.deleteAll(directory);
    return new RocksRowStore(directory, options, openFiles(directory, options, true));
  }

  /**
   * Opens a {@link #checkpoint}, or a copy of one, for reading. Compaction is disabled.
   *
   * @throws StoreException if the checkpoint cannot be opened
   */
  public static RocksRowStore openCheckpoint(Path directory) {
    return new RocksRowStore(
        directory, RocksOptions.CHECKPOINT, openFiles(directory, RocksOptions.CHECKPOINT, false));
  }

  private static OpenRocks openFiles(Path directory, RocksOptions options, boolean autoCompaction) {
    try {
      new SalvageFiles(directory).finish();
      return OpenRocks.open(directory, options, autoCompaction);
    } catch (RocksDBException | IOException e) {
      throw failure(directory, e);
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return whileOpen(open -> Optional.ofNullable(open.db().get(key))).orElse(null);
  }

  @Override
  public void write(Batch batch) {
    List<byte[]> sampled = new ArrayList<>();
    write(batch, change -> probes.sample(change, sampled::add));
    if (!options.writeAheadLog()) { // Only STRONG rows are pinned, and scanned while applying.
      sampled.forEach(key -> DeletionProbes.probe(this, key));
    }
  }

  private void write(Batch batch, Consumer<Change> observer) {
    runWhileOpen(open -> {
      try (WriteBatch nativeBatch = new WriteBatch();
          EmptyRanges.Write write = open.emptyRanges().beginWrite()) {
        Map<ByteString, GarbageEstimate> garbage = new HashMap<>();
        Consumer<GarbageEstimate> sum =
            more -> garbage.merge(more.from(), more, GarbageEstimate::plus);
        for (Shrinkage row : batch.shrinkage()) {
          sum.accept(GarbageLedger.ofRow(row.key(), row.bytes()));
        }
        var totals = new WriteTotals.OfBatch();
        batch.forEach(change -> {
          add(change, nativeBatch, write);
          observer.accept(change);
          totals.add(change);
          RocksSpace.measure(change, open, sum);
        });
        open.db().write(open.writeOptions(), nativeBatch);
        space.record(garbage.values());
        open.written().add(totals, open.db()::getLatestSequenceNumber);
      }
    });
  }

  @Override
  public void putDurably(byte[] key, byte[] value) {
    runWhileOpen(open -> open.putDurably(key, value));
  }

  @Override
  public View snapshot() {
    return view(true);
  }

  @Override
  public View uncachedSnapshot() {
    return view(false);
  }

  private View view(boolean fillsCache) {
    return whileOpen(open -> {
      RocksView view = new RocksView(this, open, fillsCache);
      views.add(view);
      return view;
    });
  }

  @Override
  public byte @Nullable [] getFlushed(byte[] key) {
    return whileOpen(open -> open.getFlushed(key)).orElse(null);
  }

  @Override
  public void flush() {
    runWhileOpen(OpenRocks::makeDurable);
  }

  @Override
  public long diskBytes() {
    return withMemtables("rocksdb.estimate-live-data-size"); // excludes overlapping files
  }

  @Override
  public long fileBytes() {
    return withMemtables("rocksdb.live-sst-files-size");
  }

  private long withMemtables(String sizeProperty) {
    return whileOpen(open ->
        open.db().getLongProperty(sizeProperty)
            + open.approximateBytes(
                FIRST_KEY, BEHIND_ALL_KEYS, SizeApproximationFlag.INCLUDE_MEMTABLES));
  }

  @Override
  public long diskBytes(List<RowKey> prefixes) {
    return whileOpen(open -> {
      long bytes = 0;
      for (RowKey prefix : prefixes) {
        bytes += open.approximateBytes(prefix.toBytes(), prefix.toPrefixEndBytes());
      }
      return bytes;
    });
  }

  @Override
  public DiskSpace space() {
    return space;
  }

  /** Returns false if a compaction could reach a corrupt file, which would stop all writes. */
  boolean isCompactable() {
    return !hasUnreadableFile && corruptFiles.isEmpty();
  }

  @Override
  public void replace(List<RowKey> prefixes, Path staged) {
    Batch removal = new Batch();
    prefixes.forEach(prefix -> removal.deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes()));
    write(removal);
    runWhileOpen(open -> {
      // Ingest hard links: RocksDB consumes the files, and a retry needs the originals.
      List<String> links = StagedRows.links(staged);
      new RocksIngestion(open, prefixes, corruptFiles).run(links);
      space.forget(prefixes);
      open.makeDurable();
    });
  }

  @Override
  public void checkpoint(Path target) {
    runWhileOpen(open -> {
      try (Checkpoint checkpoint = Checkpoint.create(open.db())) {
        checkpoint.createCheckpoint(target.toString());
      }
    });
  }

  /**
   * Reopens the database if there is enough free space for recovery; otherwise throws and keeps
   * serving reads. Without a write-ahead log, unflushed writes are lost.
   *
   * <p>If a file was unreadable, the store reopens with compaction disabled. Reads then slow down
   * and disk usage grows, but only the corrupt rows are unavailable.
   */
  @Override
  public void reopen() {
    lockExclusively();
    try {
      if (!closed) {
        new SalvageFiles(directory).finish(); // a failed salvage copy may be filling the disk
        requireRoom();
        free();
        rocks = openFiles(directory, options.whole(), !hasUnreadableFile);
      }
    } catch (IOException e) {
      throw failure(directory, e);
    } finally {
      lifetime.writeLock().unlock();
    }
  }

  @Override
  public Optional<String> damage() {
    return corruptFiles.anyError();
  }

  @Override
  public Damage assessDamage() {
    return new Salvage(this, corruptFiles).assess();
  }

  @Override
  public void salvage(BiConsumer<RowStore, List<KeyRange>> beforeReplacing) {
    SalvageFiles files = new SalvageFiles(directory);
    try {
      exclusively(this::free);
      try (RocksRowStore source = openForSalvage(directory, false)) {
        Salvage salvage = new Salvage(source, corruptFiles);
        List<KeyRange> gaps = salvage.createFiles(files.copy());
        try (RocksRowStore copy = openForSalvage(files.copy(), salvage.copiesAll())) {
          salvage.refill(copy, gaps, this::requireNotClosed);
          beforeReplacing.accept(copy, gaps);
        }
      }
      exclusively(files::replace);
      hasUnreadableFile = false;
      corruptFiles.clear();
    } catch (RocksDBException | IOException e) {
      throw failure(directory, e);
    }
  }

  private RocksRowStore openForSalvage(Path path, boolean autoCompaction) {
    return new RocksRowStore(path, options, openFiles(path, options.whole(), autoCompaction));
  }

  @Override
  public Staging stage() {
    return whileOpen(open -> new RocksStaging(this, directory));
  }

  private void exclusively(FileStep step) throws IOException {
    lockExclusively();
    try {
      requireNotClosed();
      step.run();
    } finally {
      lifetime.writeLock().unlock();
    }
  }

  private void lockExclusively() {
    compaction.suspend(); // it holds the shared lock
    lifetime.writeLock().lock();
    compaction.resume();
  }

  private void requireNotClosed() {
    if (closed) {
      throw new StoreClosedException("the store at " + directory + " is closed");
    }
  }

  @Override
  public void close() {
    lockExclusively();
    try (Closeable unused = this::free) {
      closed = true;
      if (rocks != null) {
        space.save();
        rocks.makeDurable();
        rocks.retireLog();
      }
    } catch (RocksDBException | IOException e) {
      throw failure(directory, e);
    } finally {
      lifetime.writeLock().unlock();
    }
  }

  /** Runs a native call under the shared lock, so that native memory is not freed meanwhile. */
  <T> T whileOpen(NativeCall<T> call) {
    lifetime.readLock().lock();
    try {
      requireNotClosed();
      OpenRocks open = rocks;
      if (open == null) {
        throw new StoreException("The store at " + directory + " has not been reopened yet", null);
      }
      return call.run(open);
    } catch (RocksDBException | IOException e) {
      StoreException failure = failure(directory, e);
      if (failure instanceof StoreCorruptException corrupt) {
        corruptFiles.add(corrupt.found());
      }
      throw failure;
    } finally {
      lifetime.readLock().unlock();
    }
  }

  /** Frees a view, unless closing the store already freed it. */
  void end(RocksView view) {
    lifetime.readLock().lock();
    try {
      if (views.remove(view)) {
        view.free();
      }
    } finally {
      lifetime.readLock().unlock();
    }
  }

  /** An operation that accesses native memory. */
  interface NativeCall<T> {
    T run(OpenRocks open) throws RocksDBException, IOException;
  }

  private interface FileStep {
    void run() throws IOException;
  }

  interface NativeStep {
    void run(OpenRocks open) throws RocksDBException, IOException;
  }

  /**
   * Runs a write operation. An unreadable-file error here comes from a compaction, after which
   * RocksDB rejects all writes.
   */
  void runWhileOpen(NativeStep step) {
    whileOpen(open -> {
      try {
        step.run(open);
        return true;
      } catch (RocksDBException e) {
        if (OpenRocks.isUnreadableFile(e)) {
          hasUnreadableFile = true;
        }
        throw e;
      }
    });
  }

  /** Frees all views and closes the database. Requires the exclusive lock. */
  private void free() throws IOException {
    OpenRocks open = rocks;
    rocks = null;
    views.forEach(RocksView::free);
    views.clear();
    if (open != null) {
      open.close();
    }
  }

  /** Checks that the disk has room for the memtable flush that RocksDB performs on recovery. */
  private void requireRoom() {
    try {
      Path trial = Files.createTempFile(directory, "trial", ".tmp");
      Files.delete(trial);
      long free = Files.getFileStore(directory).getUsableSpace();
      long wanted = options.memtableBytes() * options.memtables();
      if (free < wanted) {
        throw new IOException(free + " bytes are free, but " + wanted + " are needed to open it");
      }
    } catch (IOException e) {
      throw failure(directory, e);
    }
  }

  private void add(Change change, WriteBatch batch, EmptyRanges.Write write) {
    try {
      if (change instanceof Change.Put put) {
        write.puts(put.key());
        batch.put(put.key(), put.value());
      } else if (change instanceof Change.Delete delete) {
        batch.delete(delete.key());
      } else if (change instanceof Change.DeleteRange range) {
        batch.deleteRange(range.from(), range.to());
      } else {
        throw new AssertionError(change);
      }
    } catch (RocksDBException e) {
      throw failure(directory, e);
    }
  }

  private static StoreException failure(Path directory, Exception cause) {
    if (cause instanceof RocksDBException rocks && OpenRocks.isCorruption(rocks)) {
      return new StoreCorruptException(directory, cause);
    }
    if (cause instanceof RocksDBException rocks && OpenRocks.isNoSpace(rocks)) {
      return new StoreFullException(directory, cause);
    }
    String message = "The store at " + directory + " failed: " + cause.getMessage();
    return cause instanceof RocksDBException rocks && OpenRocks.isUnreadableFile(rocks)
        ? new StoreUnreadableException(message, cause)
        : new StoreException(message, cause);
  }
}
