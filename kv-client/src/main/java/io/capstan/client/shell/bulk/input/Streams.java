package io.capstan.client.shell.bulk.input;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Checks for paths that refer to standard streams, pipes or devices rather than regular files. */
public final class Streams {
  private static final Path STANDARD = Path.of("-");
  private static final Path OUT = Path.of("/dev/stdout");
  private static final Path IN = Path.of("/dev/stdin");

  private Streams() {}

  /** Returns true if the path names standard output, which may be redirected to a shared file. */
  public static boolean isStandardOutput(Path path) {
    return path.equals(STANDARD) || isDescriptor(path, OUT);
  }

  public static boolean isStandardInput(Path path) {
    return path.equals(STANDARD) || isDescriptor(path, IN);
  }

  /** Returns true for a pipe, terminal or other device, which a rename must not replace. */
  public static boolean isDevice(Path path) {
    return Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path);
  }

  /** Returns true if the path may name an open file descriptor, as under {@code /dev/fd}. */
  public static boolean isOpenElsewhere(Path path) {
    return isUnder(path, "/dev/fd")
        || isUnder(path, "/proc")
        || Stream.of("/dev/stdin", "/dev/stdout", "/dev/stderr").anyMatch(d -> isUnder(path, d));
  }

  private static boolean isDescriptor(Path path, Path standard) {
    try {
      return isOpenElsewhere(path) && Files.isSameFile(path, standard);
    } catch (IOException none) {
      return false;
    }
  }

  private static boolean isUnder(Path path, String directory) {
    return path.toAbsolutePath().normalize().startsWith(directory);
  }
}
