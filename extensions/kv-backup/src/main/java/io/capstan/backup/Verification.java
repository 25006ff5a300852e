package io.capstan.backup;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.ContentReader;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.shell.CommandFailed;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * A checker of backup files against their hashes. Files are read in parallel, and each only once.
 * Not thread-safe.
 *
 * <p>A corrupt file is renamed, so that the next backup copies it again if the node still has it.
 * That repairs every backup that references the file.
 */
final class Verification {
  private final BackupStorage storage;
  private final boolean fetch;
  private final Progress progress;
  private final BooleanSupplier stopped;

  /** The problem with each file checked so far, by hash; an empty string if the file is intact. */
  private final Map<String, String> problemsByHash = new ConcurrentHashMap<>();

  private Verification(
      BackupStorage storage, boolean fetch, Progress progress, BooleanSupplier stopped) {
    this.storage = storage;
    this.fetch = fetch;
    this.progress = progress;
    this.stopped = stopped;
  }

  /** Returns a checker that needs no local disk space. */
  static Verification streaming(BackupStorage storage, Progress progress) {
    return new Verification(storage, false, progress, () -> false);
  }

  /** Returns a checker of the local copies that a restore will read. */
  static Verification fetching(BackupStorage storage, Progress progress, BooleanSupplier stopped) {
    return new Verification(storage, true, progress, stopped);
  }

  /** Returns the problems with a backup, or an empty list if it can be restored. */
  List<String> problems(BackupManifest backup) throws IOException {
    checkNewFiles(backup);
    List<String> problems = new ArrayList<>();
    for (StoredCheckpoint checkpoint : backup.getCheckpointsList()) {
      for (StoredFile file : checkpoint.getFilesList()) {
        String problem = Objects.requireNonNull(problemsByHash.get(file.getSha256()));
        if (!problem.isEmpty()) {
          problems.add(
              "%s (%s of node %s) %s"
                  .formatted(
                      storage.describe(BackupRepository.nameOf(file)),
                      file.getName(),
                      checkpoint.getNode(),
                      problem));
        }
      }
    }
    return problems;
  }

  private void checkNewFiles(BackupManifest backup) throws IOException {
    Map<String, StoredFile> files = new LinkedHashMap<>();
    backup.getCheckpointsList().stream()
        .flatMap(checkpoint -> checkpoint.getFilesList().stream())
        .forEach(file -> files.put(file.getSha256(), file));
    files.keySet().removeAll(problemsByHash.keySet());
    progress.begin(
        "checking " + backup.getId(), files.values().stream().mapToLong(StoredFile::getSize).sum());
    Workers.forEach(
        files.values(),
        file -> {
          problemsByHash.put(file.getSha256(), problem(file));
          progress.copied(file.getSize());
        });
  }

  private String problem(StoredFile file) {
    if (stopped.getAsBoolean()) {
      throw CommandFailed.unavailable(
          "interrupted; nothing was restored", "run the same command again");
    }
    String name = BackupRepository.nameOf(file);
    try {
      String hash =
          fetch ? Sha256.hex(storage.fetch(name)) : storage.read(name, ContentReader.sha256());
      if (hash.equals(file.getSha256())) {
        return "";
      }
    } catch (NoSuchFileException e) {
      return "is missing";
    } catch (IOException e) {
      return "cannot be read: " + e;
    }
    storage.quarantine(name, file.getSha256());
    return "is corrupt";
  }
}
