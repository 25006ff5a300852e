package io.capstan.server.config;

import io.capstan.util.SettingText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The paths that releases 1 and 2 used if a directory's setting had quotes or a comment. */
final class LiteralNames {
  private LiteralNames() {}

  /** Returns the existing paths that are {@code intended} with quotes or a trailing comment. */
  static List<Path> of(Path workingDirectory, String intended) {
    List<Path> found = new ArrayList<>();
    for (String quote : List.of("", "\"", "'")) {
      Path start = workingDirectory.resolve(quote + intended + quote).toAbsolutePath();
      Path parent = start.getParent();
      if (parent == null) {
        continue;
      }
      try (Stream<Path> siblings = Files.list(parent)) {
        siblings.filter(sibling -> differsByComment(sibling, start)).sorted().forEach(found::add);
      } catch (IOException | UncheckedIOException missingOrUnreadable) {
        // A node needs no permission to list the parent of its directory.
      }
    }
    return found;
  }

  private static boolean differsByComment(Path sibling, Path start) {
    return SettingText.ofVariable(sibling.toString()).value().equals(start.toString());
  }
}
