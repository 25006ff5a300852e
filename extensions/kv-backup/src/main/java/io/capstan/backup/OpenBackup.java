package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.Overlay;
import io.capstan.backup.archive.Window;
import io.capstan.backup.consumer.RestoredKeyspace;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.ScratchDirectory;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.Row;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.feed.FeedView;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.StoredRecords;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stores of a backup, opened for reading. They are assembled in a temporary directory, with
 * symbolic links to the immutable data files. Thread-safe until closed.
 */
final class OpenBackup implements AutoCloseable, RestoredKeyspace.Contents {
  private final ScratchDirectory temporary;
  private final BackupManifest manifest;
  private final ShardLayout layout;
  private final List<OpenStore> stores = new ArrayList<>();

  private @Nullable Overlay overlay;
  private RowStore.@Nullable View overlaid;

  private record OpenStore(StoredCheckpoint checkpoint, RowStore store, RowStore.View view) {}

  /** Opens a backup whose files are intact. */
  OpenBackup(BackupStorage storage, BackupManifest manifest, Path temporaryRoot)
      throws IOException {
    this.manifest = manifest;
    this.layout = ShardLayout.of(manifest.getCluster());
    try {
      this.temporary = new ScratchDirectory(temporaryRoot);
    } catch (IOException e) {
      throw new StoreException(FileErrors.reason(e), e);
    }
    try {
      for (StoredCheckpoint checkpoint : manifest.getCheckpointsList()) {
        Path storeDirectory = temporary.path().resolve(String.valueOf(stores.size()));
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

  BackupManifest manifest() {
    return manifest;
  }

  /** Applies archived changes to the rows. Must precede all reads. */
  void advanceTo(RestorePoint point, Archive archive, Progress progress, BooleanSupplier stopped)
      throws IOException {
    for (Window window : point.windows()) {
      if (commitClockMillis(window.keyspace()) > point.millis()) {
        throw Overlay.ambiguous(point.time(), window.keyspace().getName());
      }
    }
    Overlay changes = new Overlay(point.millis(), temporary.path().resolve("changes"));
    overlay = changes;
    point.replay(archive, changes, progress, stopped);
    overlaid = changes.finish();
  }

  /** Returns a time that no change in a keyspace's checkpoints exceeds. */
  private long commitClockMillis(Keyspace keyspace) {
    List<Integer> shards =
        layout.parts(keyspace).stream().map(part -> part.shard().getId()).toList();
    return storesOf(keyspace).stream()
        .flatMap(open ->
            open.checkpoint().getShardsList().stream()
                .filter(shards::contains)
                .flatMap(shard -> AppliedRecords.read(open.view(), new ShardKeys(shard)).stream()))
        .mapToLong(AppliedRecord::getCommitClockMillis)
        .max()
        .orElse(0);
  }

  /** Returns the time to which the rows were advanced, if any. */
  Optional<Instant> time() {
    return Optional.ofNullable(overlay).map(Overlay::time);
  }

  /** Returns the live rows of a keyspace, for a target cluster with or without format 9. */
  KeyspaceRows rows(Keyspace keyspace, InstantSource clock, boolean hasCrdtStates) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL
        ? new KeyspaceRows(keyspace, slices(keyspace, slice -> true), clock, hasCrdtStates)
        : rowsFrom(keyspace, ByteString.EMPTY, clock);
  }

  /** Returns the live rows of a STRONG keyspace from a key on, in key order. */
  KeyspaceRows rowsFrom(Keyspace keyspace, ByteString start, InstantSource clock) {
    List<KeyspaceRows.Source> sources = new ArrayList<>();
    if (overlaid != null) {
      sources.add(
          new KeyspaceRows.Source(overlaid, List.of(Overlay.ROWS.shard()), key -> true, start));
    }
    for (OpenStore open : storesOf(keyspace)) {
      for (int shard : open.checkpoint().getShardsList()) {
        sources.add(
            new KeyspaceRows.Source(
                open.view(), List.of(shard), key -> isInItsShard(keyspace, key), start));
      }
    }
    return new KeyspaceRows(keyspace, sources, clock, true);
  }

  @Override
  public Iterator<Row> storedRows(Keyspace keyspace, byte[] start) {
    KeyspaceRows rows =
        rowsFrom(keyspace, ByteString.copyFrom(start), InstantSource.fixed(Instant.EPOCH));
    return Stream.iterate(rows.nextStored(), Objects::nonNull, last -> rows.nextStored())
        .iterator();
  }

  @Override
  public FeedView feed(Keyspace keyspace, int shard) {
    OpenStore holder =
        storesOf(keyspace).stream()
            .filter(open -> open.checkpoint().getShardsList().contains(shard))
            .findFirst()
            .orElseThrow();
    return FeedView.of(
        new StoredRecords(holder.view(), new ShardKeys(shard).feed(keyspace.getIncarnation())));
  }

  /** Returns the live rows in one slice of an EVENTUAL keyspace. */
  KeyspaceRows rowsOfSlice(Keyspace keyspace, int slice, InstantSource clock) {
    return new KeyspaceRows(keyspace, slices(keyspace, each -> each == slice), clock, true);
  }

  private List<KeyspaceRows.Source> slices(Keyspace keyspace, Predicate<Integer> wanted) {
    return storesOf(keyspace).stream()
        .map(open ->
            new KeyspaceRows.Source(
                open.view(),
                open.checkpoint().getShardsList().stream().filter(wanted).sorted().toList()))
        .toList();
  }

  private List<OpenStore> storesOf(Keyspace keyspace) {
    Store wanted =
        keyspace.getMode() == Mode.MODE_EVENTUAL ? Store.STORE_EVENTUAL : Store.STORE_STRONG;
    return stores.stream().filter(open -> open.checkpoint().getStore() == wanted).toList();
  }

  /** Returns true if the keyspace has a row, which may have expired since the backup. */
  boolean hasRows(Keyspace keyspace) {
    return rows(keyspace, InstantSource.fixed(Instant.EPOCH), true).nextLive() != null;
  }

  /** Estimates the size on disk of one replica of a keyspace. */
  long bytes(Keyspace keyspace) {
    return storesOf(keyspace).stream()
            .flatMap(open -> open.checkpoint().getShardsList().stream())
            .distinct()
            .mapToLong(part -> bytes(keyspace, part))
            .sum()
        + (overlay == null ? 0 : overlay.bytes(keyspace));
  }

  /** Estimates the size on disk of a keyspace's rows in one shard or slice. */
  long bytes(Keyspace keyspace, int part) {
    List<RowKey> prefix =
        List.of(new ShardKeys(part).row(keyspace.getIncarnation(), ByteString.EMPTY));
    return storesOf(keyspace).stream()
        .mapToLong(open -> open.store().diskBytes(prefix))
        .max()
        .orElse(0);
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
    long highest = overlay == null ? 0 : overlay.highestVersion();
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
  public void close() throws IOException {
    for (OpenStore open : stores) {
      open.view().close();
      open.store().close();
    }
    try (temporary) {
      if (overlay != null) {
        overlay.close();
      }
    }
  }
}
