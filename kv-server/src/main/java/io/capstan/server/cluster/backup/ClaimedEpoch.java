package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.storage.files.PrivateFiles;
import io.capstan.server.storage.rocksdb.StagedRows;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Set;

/**
 * The highest epoch for which this node has granted an {@link EpochClaim}, stored as the name of an
 * empty file. Thread-safe.
 */
final class ClaimedEpoch {
  private static final String PREFIX = "epoch-";

  private final Path directory;
  private long highest;

  /** Reads the epoch, and deletes everything else in the directory, which need not exist. */
  ClaimedEpoch(Path directory) {
    this.directory = directory;
    for (String name : Objects.requireNonNullElse(directory.toFile().list(), new String[0])) {
      if (name.matches(PREFIX + "\\d{1,18}")) {
        highest = Math.max(highest, Long.parseLong(name.substring(PREFIX.length())));
      } else {
        StagedRows.delete(directory.resolve(name));
      }
    }
  }

  /** Stores an epoch durably, or throws EPOCH_STALE unless it exceeds all earlier ones. */
  synchronized void raise(long epoch) {
    if (epoch <= highest) {
      throw CapstanException.of(Failure.EPOCH_STALE, "epoch " + highest + " is already claimed");
    }
    try {
      DurableFiles.createDirectories(directory, PrivateFiles.directory(directory));
      var options = Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      PrivateFiles.open(directory.resolve(PREFIX + epoch), options).close();
      DurableFiles.syncDirectory(directory);
      DurableFiles.syncDirectoryOf(directory);
      Files.deleteIfExists(directory.resolve(PREFIX + highest));
      highest = epoch;
    } catch (IOException e) {
      throw CapstanException.of(Failure.UNAVAILABLE, "cannot store the epoch of a backup: " + e);
    }
  }
}
