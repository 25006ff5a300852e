package io.capstan.backup;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.storage.rocksdb.StagedRows;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.StoredRecords;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/**
 * The stores of a backup, opened for reading. They are assembled in a temporary directory, with
 * symbolic links to the immutable data files. Not thread-safe.
 */
final class OpenBackup implements AutoCloseable {
  private final Path temporary;
  private final ShardLayout layout;
  private final List<OpenStore> stores = new ArrayList<>();

  private record OpenStore(StoredCheckpoint checkpoint, RowStore store, RowStore.View view) {}

  /** Opens a backup whose files are intact. */
  OpenBackup(BackupStorage storage, BackupManifest manifest) throws IOException {
    this.layout = ShardLayout.of(manifest.getCluster());
    this.temporary = Files.createTempDirectory("capstan-restore");
    try {
      for (StoredCheckpoint checkpoint : manifest.getCheckpointsList()) {
        Path storeDirectory = temporary.resolve(String.valueOf(stores.size()));
        link(storage, checkpoint, storeDirectory);
        RowStore store = RocksRowStore.openCheckpoint(storeDirectory);
        stores.add(new OpenStore(checkpoint, store, store.uncachedSnapshot()));
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private static void link(BackupStorage storage, StoredCheckpoint checkpoint, Path to)
      throws IOException {
    Files.createDirectory(to);
    for (StoredFile file : checkpoint.getFilesList()) {
      Path stored = storage.fetch(BackupRepository.nameOf(file));
      Path name = to.resolve(file.getName());
      if (file.getFingerprint().isEmpty()) {
        Files.copy(stored, name); // RocksDB modifies these files on open
      } else {
        Files.createSymbolicLink(name, stored);
      }
    }
  }

  /** Returns the live rows of a keyspace, for a target cluster with or without format 9. */
  KeyspaceRows rows(Keyspace keyspace, InstantSource clock, boolean hasCrdtStates) {
    Store wanted =
        keyspace.getMode() == Mode.MODE_EVENTUAL ? Store.STORE_EVENTUAL : Store.STORE_STRONG;
    List<KeyspaceRows.Source> sources =
        stores.stream()
            .filter(open -> open.checkpoint().getStore() == wanted)
            .map(
                open ->
                    new KeyspaceRows.Source(
                        open.view(),
                        open.checkpoint().getShardsList().stream().sorted().toList(),
                        key -> wanted == Store.STORE_EVENTUAL || isInItsShard(keyspace, key)))
            .toList();
    return new KeyspaceRows(keyspace, sources, clock, hasCrdtStates);
  }

  /** Returns false for a row that a migration had staged, or had not deleted yet. */
  private boolean isInItsShard(Keyspace keyspace, byte[] diskKey) {
    if (!layout.hasChanged()) {
      return true;
    }
    RowKey key = RowKey.parse(diskKey);
    return layout.shardOf(keyspace, key.rest().toByteArray()).getId() == key.shard();
  }

  /** Returns the highest version index or revision that a STRONG keyspace had reached. */
  long highestVersion(Keyspace keyspace) {
    long highest = 0;
    for (OpenStore open : stores) {
      if (open.checkpoint().getStore() == Store.STORE_STRONG) {
        for (int shard : open.checkpoint().getShardsList()) {
          ShardKeys keys = new ShardKeys(shard);
          long index =
              AppliedRecords.read(open.view(), keys)
                  .map(applied -> applied.getIndex() + applied.getVersionOffset())
                  .orElse(0L);
          long revision =
              HistoryView.of(new StoredRecords(open.view(), keys, keyspace.getIncarnation()))
                  .head()
                  .getRevision();
          highest = Math.max(highest, Math.max(index, revision));
        }
      }
    }
    return highest;
  }

  @Override
  public void close() {
    for (OpenStore open : stores) {
      open.view().close();
      open.store().close();
    }
    StagedRows.delete(temporary);
  }
}
