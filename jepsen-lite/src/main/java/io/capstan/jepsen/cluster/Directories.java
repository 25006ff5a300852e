package io.capstan.jepsen.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Utilities for emptying and removing directory trees, without following symbolic links. */
public final class Directories {
  private Directories() {}

  public static void makeEmpty(Path directory) throws IOException {
    remove(directory);
    Files.createDirectories(directory);
  }

  /** Removes a directory recursively. Does nothing if it does not exist. */
  public static void remove(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    List<Path> deepestFirst;
    try (Stream<Path> paths = Files.walk(directory)) {
      deepestFirst = paths.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path path : deepestFirst) {
      Files.deleteIfExists(path);
    }
  }
}
