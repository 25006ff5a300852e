package io.capstan.jepsen.power;

import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** An open Raft log segment or a RocksDB write-ahead log, as the page cache has it. */
final class CachedLog {
  private static final String NAME = "log_inprogress_\\d+|\\d+\\.log";

  private final Path file;
  private final Object inode;
  private final byte[] written;

  private CachedLog(Path file) throws IOException {
    this.file = file;
    this.inode = inode(file);
    this.written = Files.readAllBytes(file);
  }

  /** Reads all logs under a directory, which no process may be changing. */
  static List<CachedLog> allIn(Path directory) throws IOException {
    List<CachedLog> logs = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted().toList()) {
        if (String.valueOf(file.getFileName()).matches(NAME)) {
          logs.add(new CachedLog(file));
        }
      }
    }
    return logs;
  }

  private static Object inode(Path file) throws IOException {
    return Files.getAttribute(file, "unix:ino");
  }

  /**
   * Restores some of the unsynced bytes that a power failure has removed from the file.
   *
   * @return a description, or empty if the file lost nothing or did not survive
   */
  Optional<String> tear(RandomGenerator random) throws IOException {
    if (!Files.exists(file) || !inode(file).equals(inode)) {
      return Optional.empty();
    }
    TornWrite torn = TornWrite.of(Files.readAllBytes(file), written, random).orElse(null);
    if (torn == null) {
      return Optional.empty();
    }
    Files.write(file, torn.content(), StandardOpenOption.WRITE);
    DurableFiles.sync(file);
    return Optional.of(
        "%s kept %d of %d unsynced sectors"
            .formatted(file.getFileName(), torn.kept(), torn.unsynced()));
  }
}
