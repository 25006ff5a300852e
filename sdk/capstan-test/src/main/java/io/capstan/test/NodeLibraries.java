package io.capstan.test;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The class path of the nodes, which consists of the jars that are nested in this module's jar. */
final class NodeLibraries {
  static final String NESTED = "io/capstan/test/lib/";

  private NodeLibraries() {}

  /** Returns the class path, after unpacking it into the build directory if necessary. */
  static List<Path> locate() throws IOException, URISyntaxException {
    Path own =
        Path.of(NodeLibraries.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    if (Files.isDirectory(own)) { // Capstan's own build, before packaging
      String listed = Files.readString(own.resolveSibling("node-class-path.txt"));
      return Stream.of(listed.strip().split(File.pathSeparator)).map(Path::of).toList();
    }
    Optional<Path> build =
        Stream.of("target", "build").map(Path::of).filter(Files::isDirectory).findFirst();
    if (build.isPresent()) {
      return unpack(own, build.get().resolve("capstan-libraries").toAbsolutePath());
    }
    // Other users could plant code in a temporary directory with a predictable name.
    Path directory = Files.createTempDirectory("capstan-libraries-").toAbsolutePath();
    directory.toFile().deleteOnExit();
    List<Path> jars = unpack(own, directory);
    jars.forEach(jar -> jar.toFile().deleteOnExit());
    return jars;
  }

  /**
   * Unpacks the nested jars that the directory lacks. Processes may share the directory, even with
   * different versions: a file is named after its checksum, and appears atomically.
   */
  static List<Path> unpack(Path archive, Path directory) throws IOException {
    Files.createDirectories(directory);
    List<Path> jars = new ArrayList<>();
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().startsWith(NESTED) && !entry.isDirectory()) {
          Path jar =
              directory.resolve(
                  "%08x-%s".formatted(entry.getCrc(), Path.of(entry.getName()).getFileName()));
          if (!Files.exists(jar) || Files.size(jar) != entry.getSize()) {
            extract(zip, entry, jar);
          }
          jars.add(jar);
        }
      }
    }
    return jars;
  }

  private static void extract(ZipFile zip, ZipEntry entry, Path jar) throws IOException {
    Path partial = Files.createTempFile(jar.getParent(), "unpacking-", ".tmp");
    try (InputStream content = zip.getInputStream(entry)) {
      Files.copy(content, partial, StandardCopyOption.REPLACE_EXISTING);
      Files.move(partial, jar, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
  }
}
