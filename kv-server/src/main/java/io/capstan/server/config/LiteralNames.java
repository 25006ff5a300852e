package io.capstan.server.config;

import io.capstan.util.SettingText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The paths that releases 1 and 2 used if a directory's setting had quotes or a comment. */
final class LiteralNames {
  private static final List<String> QUOTINGS = List.of("%s", "\"%s\"", "'%s'", "“%s”", "‘%s’");

  /** The number of directory levels that the slashes in a comment may have added. */
  private static final int DEPTH = 5;

  private LiteralNames() {}

  /** Finds a node's data at {@code intended} with quotes, a comment or an unexpanded tilde. */
  static Optional<Path> findData(Path workingDirectory, String intended, String home) {
    String abbreviated =
        !home.isEmpty() && intended.startsWith(home + "/")
            ? "~" + intended.substring(home.length())
            : intended;
    return Stream.of(intended, abbreviated)
        .distinct()
        .flatMap(path -> QUOTINGS.stream().map(quoting -> quoting.formatted(path)))
        .flatMap(name -> existing(workingDirectory, name))
        .filter(path -> Files.exists(path.resolve("IDENTITY")))
        .findFirst();
  }

  private static Stream<Path> existing(Path workingDirectory, String name) {
    try {
      Path start = workingDirectory.resolve(name).toAbsolutePath();
      Stream<Path> commented =
          Stream.concat(Stream.ofNullable(start.getParent()), Stream.of(start))
              .flatMap(LiteralNames::children)
              .filter(entry -> differsByComment(entry, start));
      return Stream.concat(Stream.of(start), commented.flatMap(entry -> tree(entry, DEPTH)));
    } catch (InvalidPathException notInThisLocale) {
      return Stream.empty();
    }
  }

  private static boolean differsByComment(Path entry, Path start) {
    String value = SettingText.ofVariable(entry.toString()).value();
    return !entry.equals(start) && (value.equals(start.toString()) || value.equals(start + "/"));
  }

  private static Stream<Path> tree(Path root, int depth) {
    return depth == 0
        ? Stream.of(root)
        : Stream.concat(Stream.of(root), children(root).flatMap(child -> tree(child, depth - 1)));
  }

  private static Stream<Path> children(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      List<Path> listed = entries.sorted().toList();
      return listed.stream();
    } catch (IOException | UncheckedIOException missingOrUnreadable) {
      return Stream.empty(); // A node needs no permission to list the parent of its directory.
    }
  }
}
