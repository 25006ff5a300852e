package io.capstan.sim;

import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The simulated disk of one node, with its rows and small files. A crash loses unsynced writes. The
 * disk can fail temporarily or be replaced by an empty one.
 */
final class SimulatedDisk implements RowStore, FileOps {
  static final Path DIRECTORY = Path.of("node");

  private static final Path LOSS = DIRECTORY.resolve("eventual.lost");

  private final DiskWatch watch;
  private final Map<Path, byte[]> files = new HashMap<>();
  private MemoryRowStore rows = new MemoryRowStore();
  private boolean fails;
  private Duration syncTime = Duration.ZERO;
  private Consumer<Duration> whileSyncing = time -> {};

  SimulatedDisk(DiskWatch watch) {
    this.watch = watch;
  }

  /** Sets the callback that lets other events run for the duration of a sync. */
  void whileSyncing(Consumer<Duration> waiting) {
    whileSyncing = waiting;
  }

  /** Sets the duration of subsequent syncs. */
  void syncIn(Duration time) {
    syncTime = time;
  }

  /** Discards unsynced writes. */
  void crash() {
    replace(rows.afterCrash());
  }

  /** Discards all rows and files. */
  void wipe() {
    replace(new MemoryRowStore());
    files.clear();
  }

  private void replace(MemoryRowStore left) {
    watch.loses(rows, left);
    rows = left;
  }

  /** Returns true if row writes currently fail. */
  boolean fails() {
    return fails;
  }

  /** Returns true if the node has recorded that it lost rows. */
  boolean lacksRows() {
    return files.containsKey(LOSS);
  }

  /** Sets whether subsequent row writes fail. */
  void fail(boolean always) {
    fails = always;
  }

  private void requireHealthy() {
    if (fails) {
      throw new StoreException("the disk has failed", new IOException("simulated"));
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return rows.get(key);
  }

  @Override
  public void write(Batch batch) {
    requireHealthy();
    batch.changes().forEach(change -> watch.changes(rows, change));
    rows.write(batch);
  }

  @Override
  public View snapshot() {
    return rows.snapshot();
  }

  @Override
  public void flush() {
    requireHealthy();
    if (!syncTime.isZero()) {
      whileSyncing.accept(syncTime);
    }
    rows.flush();
  }

  @Override
  public void reopen() {
    requireHealthy();
    watch.reopened();
    crash();
  }

  @Override
  public void close() {
    rows.close();
  }

  @Override
  public Optional<byte[]> read(Path file) {
    return Optional.ofNullable(files.get(file));
  }

  @Override
  public void writeAtomically(Path file, byte[] content) {
    files.put(file, content.clone());
  }

  @Override
  public void delete(Path file) {
    watch.rebuilt();
    files.remove(file);
  }

  @Override
  public void createDirectories(Path directory) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<String> list(Path directory) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long usableBytes(Path path) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long totalBytes(Path path) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Optional<Lock> lock(Path file) {
    throw new UnsupportedOperationException();
  }
}
