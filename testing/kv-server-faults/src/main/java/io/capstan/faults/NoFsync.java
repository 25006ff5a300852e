package io.capstan.faults;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import java.nio.file.Path;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The fault {@code no-fsync}, which acknowledges EVENTUAL rows and hints while they are only in
 * process memory. Killing the process then has the effect that a power failure would have without
 * fsync. The data reaches the disk when {@code storage-memtable} bytes have accumulated, and on a
 * clean shutdown. STRONG keyspaces are unaffected, because the Raft library writes their log.
 *
 * <p>Violates the guarantee that an acknowledged write is on the disks of W replicas. A killed node
 * restarts without its recent rows, and a row is lost if all its replicas are killed together.
 */
public final class NoFsync implements BrokenMode {
  @Override
  public String name() {
    return "no-fsync";
  }

  @Override
  public BiFunction<Path, RocksOptions, RowStore> eventualRows(
      BiFunction<Path, RocksOptions, RowStore> own) {
    return (directory, options) -> new Unsynced(own.apply(directory, withoutLog(options)));
  }

  private static RocksOptions withoutLog(RocksOptions usual) {
    return new RocksOptions(
        usual.memtableBytes(), usual.memtables(), usual.blockCacheBytes(), false);
  }

  /** A store whose flush does nothing. */
  record Unsynced(RowStore own) implements RowStore {
    @Override
    public byte @Nullable [] get(byte[] key) {
      return own.get(key);
    }

    @Override
    public void write(Batch batch) {
      own.write(batch);
    }

    @Override
    public View snapshot() {
      return own.snapshot();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
      own.close();
    }
  }
}
