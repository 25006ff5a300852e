package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredFile;

/** How large backups are. */
final class Sizes {
  private Sizes() {}

  /** What a backup would take by itself. */
  static long of(BackupManifest backup) {
    return backup.getCheckpointsList().stream()
        .flatMap(checkpoint -> checkpoint.getFilesList().stream())
        .mapToLong(StoredFile::getSize)
        .sum();
  }
}
