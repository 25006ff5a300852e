package io.capstan.server.storage.rocksdb;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The files of a running RocksDB as a kill of its process would leave them. */
public final class CrashedRocks {
  private static final int TRIES = 100;

  private CrashedRocks() {}

  /**
   * Copies the files; the store must not be written concurrently.
   *
   * <p>RocksDB still replaces files in background compactions. It writes a file once or appends to
   * it, so a copy is consistent if names and lengths were the same before it and after it; any
   * other copy is discarded and retried.
   */
  public static Path copy(Path directory, Path target) {
    try {
      for (int tries = 0; tries < TRIES; tries++) {
        Map<Path, Long> before = lengths(directory);
        if (copied(before, target) && lengths(directory).equals(before)) {
          return target;
        }
        delete(target);
      }
      throw new IllegalStateException(directory + " kept changing during the copy");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Flips a bit near the start of each SST file. */
  public static void damageTables(Path directory) throws IOException {
    for (Path file : files(directory)) {
      if (file.toString().endsWith(".sst")) {
        flipAt(file, 20);
      }
    }
  }

  /** Flips a bit in the middle of the largest SST file. */
  public static void damageLargestTable(Path directory) throws IOException {
    Path largest =
        files(directory).stream()
            .filter(file -> file.toString().endsWith(".sst"))
            .max(Comparator.comparingLong(file -> file.toFile().length()))
            .orElseThrow();
    flipAt(largest, Files.size(largest) / 2);
  }

  static void flipAt(Path file, long at) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      channel.read(one, at);
      one.flip().put(0, (byte) (one.get(0) ^ 1));
      channel.write(one, at);
    }
  }

  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  private static boolean copied(Map<Path, Long> files, Path target) throws IOException {
    Files.createDirectory(target);
    for (Path file : files.keySet()) {
      try {
        Files.copy(file, target.resolve(file.getFileName()));
      } catch (NoSuchFileException e) {
        return false;
      }
    }
    return true;
  }

  private static Map<Path, Long> lengths(Path directory) throws IOException {
    Map<Path, Long> lengths = new TreeMap<>();
    for (Path file : files(directory)) {
      if (!file.getFileName().toString().equals("LOCK")) {
        lengths.put(file, length(file));
      }
    }
    return lengths;
  }

  private static long length(Path file) throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      return -1;
    }
  }

  private static void delete(Path directory) throws IOException {
    for (Path file : files(directory)) {
      Files.delete(file);
    }
    Files.delete(directory);
  }
}
