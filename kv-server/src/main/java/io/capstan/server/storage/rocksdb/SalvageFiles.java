package io.capstan.server.storage.rocksdb;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.READ;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.SyncMark;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The directories used by {@link RowStore#salvage}. The copy is built next to the store and swapped
 * in with two renames. After a crash, the copy is discarded unless the first rename had completed.
 *
 * @param store the store's directory
 */
public record SalvageFiles(Path store) {
  Path copy() {
    return store.resolveSibling(store.getFileName() + ".salvage-new.tmp");
  }

  Path replaced() {
    return store.resolveSibling(store.getFileName() + ".salvage-old.tmp");
  }

  /** Replaces the store with the copy, which must be complete and closed. */
  void replace() throws IOException {
    Files.move(store, replaced(), ATOMIC_MOVE);
    syncNames();
    finish();
  }

  /** Completes an interrupted replacement and deletes any leftover salvage files. */
  public void finish() throws IOException {
    if (Files.exists(replaced()) && Files.exists(copy()) && isStoreVacant()) {
      Files.deleteIfExists(store);
      Files.deleteIfExists(SyncMark.file(store)); // the copy's sequence numbers may be lower
      Files.move(copy(), store, ATOMIC_MOVE);
      syncNames();
    }
    StagedRows.delete(replaced());
    StagedRows.delete(copy());
    StagedRows.delete(Path.of(copy() + ".tmp")); // an unfinished checkpoint
    Files.deleteIfExists(SyncMark.file(copy()));
  }

  /** An empty directory counts, because a starting node creates the missing ones. */
  private boolean isStoreVacant() throws IOException {
    try (Stream<Path> entries = Files.list(store)) {
      return entries.findAny().isEmpty();
    } catch (NoSuchFileException missing) {
      return true;
    }
  }

  private void syncNames() throws IOException {
    try (FileChannel parent = FileChannel.open(store.toAbsolutePath().getParent(), READ)) {
      parent.force(true);
    }
  }
}
