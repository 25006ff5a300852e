package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the files of backups, each once, and compares them with their hashes.
 *
 * <p>A damaged file gets another name, so that the next backup copies it again if the node still
 * has it: then the backups that have it are whole again.
 *
 * <p>Not for use by several threads.
 */
final class Verification {
  private final BackupDirectory directory;
  private final Progress progress;

  /** What is wrong with each file that was read; empty: nothing. */
  private final Map<String, String> found = new HashMap<>();

  Verification(BackupDirectory directory, Progress progress) {
    this.directory = directory;
    this.progress = progress;
  }

  /** What is wrong with a backup; nothing when it can be restored. */
  List<String> problems(BackupManifest backup) {
    progress.begin("checking " + backup.getId(), Sizes.of(backup));
    List<String> problems = new ArrayList<>();
    for (StoredCheckpoint checkpoint : backup.getCheckpointsList()) {
      for (StoredFile file : checkpoint.getFilesList()) {
        String problem = found.computeIfAbsent(file.getSha256(), hash -> problem(file));
        progress.copied(file.getSize());
        if (!problem.isEmpty()) {
          problems.add(
              "%s (%s of node %s) %s"
                  .formatted(
                      directory.file(file.getSha256()),
                      file.getName(),
                      checkpoint.getNode(),
                      problem));
        }
      }
    }
    return problems;
  }

  private String problem(StoredFile file) {
    Path path = directory.file(file.getSha256());
    if (!Files.exists(path)) {
      return "is missing";
    }
    try {
      if (Hashes.ofFile(path).equals(file.getSha256())) {
        return "";
      }
    } catch (IOException e) {
      return "cannot be read: " + e;
    }
    try {
      Path aside = path.resolveSibling(file.getSha256() + ".damaged");
      Files.move(path, aside, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException readOnly) {
      // Then it stays, and is damaged the next time too.
    }
    return "is damaged";
  }
}
