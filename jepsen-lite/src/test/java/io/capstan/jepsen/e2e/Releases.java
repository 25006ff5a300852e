package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The jars of earlier releases. */
final class Releases {
  static final String FIRST = "53c4fc9";
  static final String SECOND = "f4630a2";
  static final String THIRD = "e3133d3";

  private Releases() {}

  /** Returns the directory with the jars of a release, which are built on first use. */
  static Path lib(String commit) throws IOException, InterruptedException {
    Process script =
        new ProcessBuilder("../.ci/support/old-release", commit)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String directory = new String(script.getInputStream().readAllBytes(), UTF_8).strip();
    assertEquals(0, script.waitFor());
    return Path.of(directory, "lib");
  }

  /**
   * Loads a test class again, linked against the jars in {@code lib} and this build's {@code
   * shared}.
   */
  static <T> Class<? extends T> link(Path lib, Class<? extends T> type, Class<T> shared)
      throws IOException, ClassNotFoundException {
    List<URL> path = new ArrayList<>();
    try (Stream<Path> jars = Files.list(lib)) {
      for (Path jar : jars.toList()) {
        path.add(jar.toUri().toURL());
      }
    }
    path.add(type.getProtectionDomain().getCodeSource().getLocation());
    ClassLoader release =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            return name.equals(shared.getName()) ? shared : super.findClass(name);
          }
        };
    return release.loadClass(type.getName()).asSubclass(shared);
  }
}
