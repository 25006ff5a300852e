package io.capstan.jepsen.store.capstan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** A control file that tells a Capstan server which fault to simulate. */
record FaultFile(Path path) {
  /** Replaces the file's content atomically. */
  void write(String content) {
    try {
      Path written = path.resolveSibling(path.getFileName() + ".new");
      Files.writeString(written, content);
      Files.move(written, path, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
