package io.capstan.client.shell.interactive;

import io.capstan.client.shell.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** The shell's history file, readable only by its owner. */
final class HistoryFile {
  private HistoryFile() {}

  /** Creates the file if necessary and returns its path. Warns and returns empty on failure. */
  static Optional<Path> prepare(Terminal terminal) {
    Path file = terminal.xdgDirectory("XDG_STATE_HOME", ".local/state").resolve("history");
    try {
      Files.createDirectories(file.getParent());
      if (!Files.exists(file)) {
        Files.createFile(file);
      }
      if (Files.getFileStore(file).supportsFileAttributeView("posix")) {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
      }
      return Optional.of(file);
    } catch (IOException e) {
      terminal.warn("the shell history will not be saved: " + e);
      return Optional.empty();
    }
  }
}
