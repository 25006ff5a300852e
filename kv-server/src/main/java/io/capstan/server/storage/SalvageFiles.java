package io.capstan.server.storage;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.READ;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directories of {@link RowStore#salvage}. The copy is made beside the store and takes its
 * place by two renames. After a crash before the first the copy is dropped; after that it counts.
 *
 * @param store the directory of the store
 */
record SalvageFiles(Path store) {
  Path copy() {
    return store.resolveSibling(store.getFileName() + ".salvage-new.tmp");
  }

  Path replaced() {
    return store.resolveSibling(store.getFileName() + ".salvage-old.tmp");
  }

  /** Has the copy, which is complete and closed, take the place of the store. */
  void replace() throws IOException {
    Files.move(store, replaced(), ATOMIC_MOVE);
    syncNames();
    finish();
  }

  /** Completes a replacement that has begun, and removes whatever else a salvage has left. */
  void finish() throws IOException {
    if (Files.exists(replaced()) && Files.exists(copy()) && !Files.exists(store)) {
      Files.deleteIfExists(SyncMark.file(store)); // the copy counts its changes from 0
      Files.move(copy(), store, ATOMIC_MOVE);
      syncNames();
    }
    StagedRows.delete(replaced());
    StagedRows.delete(copy());
    Files.deleteIfExists(SyncMark.file(copy()));
  }

  private void syncNames() throws IOException {
    try (FileChannel parent = FileChannel.open(store.toAbsolutePath().getParent(), READ)) {
      parent.force(true);
    }
  }
}
