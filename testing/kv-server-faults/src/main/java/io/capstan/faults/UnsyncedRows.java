package io.capstan.faults;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import java.nio.file.Path;
import java.util.function.BiFunction;

/**
 * The fault {@code unsynced-rows}, which acknowledges EVENTUAL rows and hints while RocksDB's log
 * is only in the page cache. Unlike with {@link NoFsync}, only a power failure loses them.
 */
public final class UnsyncedRows implements BrokenMode {
  @Override
  public String name() {
    return "unsynced-rows";
  }

  @Override
  public BiFunction<Path, RocksOptions, RowStore> eventualRows(
      BiFunction<Path, RocksOptions, RowStore> own) {
    return own.andThen(NoFsync.Unsynced::new);
  }
}
