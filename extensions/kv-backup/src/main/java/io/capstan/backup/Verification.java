package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A checker of backup files against their hashes. Each file is read only once. Not thread-safe.
 *
 * <p>A corrupt file is renamed, so that the next backup copies it again if the node still has it.
 * That repairs every backup that references the file.
 */
final class Verification {
  private final BackupDirectory directory;
  private final Progress progress;

  /** The problem with each file checked so far, by hash; an empty string if the file is intact. */
  private final Map<String, String> problemsByHash = new HashMap<>();

  Verification(BackupDirectory directory, Progress progress) {
    this.directory = directory;
    this.progress = progress;
  }

  /** Returns the problems with a backup, or an empty list if it can be restored. */
  List<String> problems(BackupManifest backup) {
    progress.begin("checking " + backup.getId(), Sizes.of(backup));
    List<String> problems = new ArrayList<>();
    for (StoredCheckpoint checkpoint : backup.getCheckpointsList()) {
      for (StoredFile file : checkpoint.getFilesList()) {
        String problem = problemsByHash.computeIfAbsent(file.getSha256(), hash -> problem(file));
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
      if (Sha256.hex(path).equals(file.getSha256())) {
        return "";
      }
    } catch (IOException e) {
      return "cannot be read: " + e;
    }
    try {
      Path aside = path.resolveSibling(file.getSha256() + ".damaged");
      Files.move(path, aside, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException readOnly) {
      // The file stays in place and is reported again next time.
    }
    return "is corrupt";
  }
}
