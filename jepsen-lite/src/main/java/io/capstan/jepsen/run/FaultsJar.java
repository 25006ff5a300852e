package io.capstan.jepsen.run;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.StreamSupport;

/** Locates the server's fault injection jar, which a built checkout has and a release lacks. */
public final class FaultsJar {
  private static final String PATTERN = "kv-server-faults-*.jar";

  /** The directory in which the faults jar is built, relative to the distribution's jars. */
  private static final Path BUILT = Path.of("../../../../testing/kv-server-faults/target");

  private FaultsJar() {}

  /** Searches next to the first class path entry, then in the checkout that contains it. */
  public static Optional<Path> find(String classPath) {
    Path first = Path.of(classPath.split(File.pathSeparator, 2)[0]).toAbsolutePath();
    Path lib = first.resolveSibling("");
    return findIn(lib).or(() -> findIn(lib.resolve(BUILT).normalize()));
  }

  private static Optional<Path> findIn(Path directory) {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(directory, PATTERN)) {
      return StreamSupport.stream(jars.spliterator(), false).sorted().findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
