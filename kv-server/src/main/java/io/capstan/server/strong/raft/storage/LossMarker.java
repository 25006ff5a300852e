package io.capstan.server.strong.raft.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.server.storage.files.FileOps;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * A file in a group's directory that exists while the log may lack entries that the replica has
 * acknowledged (raft-log.md R5). It holds, in decimal, an index that some replica must still have.
 */
public record LossMarker(Path file) {
  /** Returns the marker of the log whose segments are in the given directory. */
  public static LossMarker of(Path log) {
    return new LossMarker(log.resolveSibling("lost-entries"));
  }

  /** Returns the recorded index, or empty if there is no marker. */
  public OptionalLong read() throws IOException {
    if (!Files.exists(file)) {
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(Long.parseLong(new String(Files.readAllBytes(file), US_ASCII)));
    } catch (NumberFormatException malformed) {
      return OptionalLong.of(Long.MAX_VALUE);
    }
  }

  /** Durably records a loss, in addition to any earlier one. */
  void write(long syncedIndex) throws IOException {
    long index = Math.max(syncedIndex, read().orElse(-1));
    FileOps.system().writeAtomically(file, Long.toString(index).getBytes(US_ASCII));
  }

  public void delete() throws IOException {
    DurableFiles.delete(file);
  }
}
