package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A client library that lanes drive as a subprocess. It is found as an application would find it:
 * through the {@code PATH}, the working directory or {@code CLASSPATH}.
 */
enum Library {
  PYTHON("python"),
  PYTHON_ASYNCIO("python-asyncio"),
  TYPESCRIPT("typescript"),
  JAVA("java");

  /** The suffix of a lane on which every attempt gets a new idempotency key. */
  static final String REKEYED = "-rekeyed";

  /** The suffix of a lane whose lock holders omit {@code require}. */
  static final String UNGUARDED = "-unguarded";

  private final String lane;

  Library(String lane) {
    this.lane = lane;
  }

  /** Returns the library that a lane drives, if any. */
  static Optional<Library> of(String lane) {
    return Arrays.stream(values()).filter(one -> one.lanes().anyMatch(lane::equals)).findFirst();
  }

  Stream<String> lanes() {
    return this == JAVA
        ? Stream.of(lane, lane + UNGUARDED)
        : Stream.of(lane, lane + REKEYED, lane + UNGUARDED);
  }

  /** Returns the command that runs the driver, whose input and output are {@link Driver}'s. */
  List<String> command() throws IOException {
    return switch (this) {
      case PYTHON -> List.of("python3", "-c", source("driver.py"), "blocking");
      case PYTHON_ASYNCIO -> List.of("python3", "-c", source("driver.py"), "asyncio");
      case TYPESCRIPT -> node(source("driver.mjs"));
      case JAVA -> java(source("LockDriver.java"));
    };
  }

  /**
   * Checks that the interpreter starts and finds the library.
   *
   * @throws IllegalArgumentException if it does not
   */
  void requireInstalled() {
    try {
      Process probe = new ProcessBuilder(probe()).redirectErrorStream(true).start();
      String output = new String(probe.getInputStream().readAllBytes(), UTF_8).strip();
      if (probe.onExit().join().exitValue() != 0) {
        throw new IOException(
            output.lines().filter(line -> line.contains("Error")).findFirst().orElse(output));
      }
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "the lane %s cannot load its library (%s); %s".formatted(lane, e.getMessage(), remedy()),
          e);
    }
  }

  private List<String> probe() {
    return switch (this) {
      case PYTHON, PYTHON_ASYNCIO -> List.of("python3", "-c", "import capstan.aio");
      case TYPESCRIPT -> node("import '@capstan/client'");
      case JAVA -> List.of(jdkTool("javap"), "io.capstan.Hold");
    };
  }

  private String remedy() {
    return switch (this) {
      case PYTHON, PYTHON_ASYNCIO -> "install sdk/python for the python3 on the PATH";
      case TYPESCRIPT -> "put node on the PATH, and install sdk/typescript in this directory";
      case JAVA -> "run kv on a JDK, and set CLASSPATH to the jar of capstan-client";
    };
  }

  private static List<String> node(String source) {
    return List.of("node", "--input-type=module", "--eval", source);
  }

  /** The harness's own class path comes last, and supplies the driver with a JSON parser. */
  private static List<String> java(String source) throws IOException {
    Path file = Files.createTempFile("LockDriver", ".java");
    file.toFile().deleteOnExit();
    Files.writeString(file, source);
    String classPath =
        Objects.requireNonNullElse(System.getenv("CLASSPATH"), ".")
            + File.pathSeparator
            + System.getProperty("java.class.path");
    return List.of(
        jdkTool("java"),
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-cp",
        classPath,
        file.toString());
  }

  private static String jdkTool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  private static String source(String name) throws IOException {
    try (InputStream resource = Library.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(resource, name).readAllBytes(), UTF_8);
    }
  }
}
