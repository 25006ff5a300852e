package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.store.NodeTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The monotonic clock of a server that runs with the fault {@code stop=FILE}. The file contains the
 * offset in milliseconds, and the server reports in {@code FILE.seen} the offset that it has
 * observed.
 */
record FileTime(FaultFile file) implements NodeTime {
  @Override
  public void skip(Duration length) {
    file.write(Long.toString(read(file.path()) + length.toMillis()));
  }

  @Override
  public boolean wasMeasured() {
    Path seen = file.path().resolveSibling(file.path().getFileName() + ".seen");
    return read(seen) == read(file.path());
  }

  private static long read(Path path) {
    try {
      return Long.parseLong(Files.readString(path).strip());
    } catch (NoSuchFileException notYet) {
      return 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
