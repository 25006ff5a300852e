package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredFile;

/** The size calculation for backups. */
final class Sizes {
  private Sizes() {}

  /** Returns the total size of a backup's files, including those shared with other backups. */
  static long of(BackupManifest backup) {
    return backup.getCheckpointsList().stream()
        .flatMap(checkpoint -> checkpoint.getFilesList().stream())
        .mapToLong(StoredFile::getSize)
        .sum();
  }
}
