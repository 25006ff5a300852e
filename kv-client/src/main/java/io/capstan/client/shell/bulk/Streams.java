package io.capstan.client.shell.bulk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Checks for paths that refer to standard streams, pipes or devices rather than regular files. */
final class Streams {
  private static final Path STANDARD = Path.of("-");
  private static final Path OUT = Path.of("/dev/stdout");
  private static final Path IN = Path.of("/dev/stdin");

  private Streams() {}

  /** Returns true if the path names standard output, which may be redirected to a shared file. */
  static boolean isStandardOutput(Path named) {
    return named.equals(STANDARD) || isDescriptor(named, OUT);
  }

  static boolean isStandardInput(Path named) {
    return named.equals(STANDARD) || isDescriptor(named, IN);
  }

  /** Returns true for a pipe, terminal or other device, which a rename must not replace. */
  static boolean isDevice(Path named) {
    return Files.exists(named) && !Files.isRegularFile(named) && !Files.isDirectory(named);
  }

  /** Returns true if the path may name an open file descriptor, as under {@code /dev/fd}. */
  static boolean isOpenElsewhere(Path named) {
    return isUnder(named, "/dev/fd")
        || isUnder(named, "/proc")
        || Stream.of("/dev/stdin", "/dev/stdout", "/dev/stderr").anyMatch(d -> isUnder(named, d));
  }

  private static boolean isDescriptor(Path named, Path standard) {
    try {
      return isOpenElsewhere(named) && Files.isSameFile(named, standard);
    } catch (IOException none) {
      return false;
    }
  }

  private static boolean isUnder(Path named, String directory) {
    return named.toAbsolutePath().normalize().startsWith(directory);
  }
}
