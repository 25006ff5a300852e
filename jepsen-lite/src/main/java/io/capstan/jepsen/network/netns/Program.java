package io.capstan.jepsen.network.netns;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Utilities for running system tools. */
final class Program {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The directories in which Debian installs tools meant for root. */
  private static final String MORE_PROGRAMS = ":/usr/sbin:/sbin";

  private Program() {}

  /** Returns a process builder whose {@code PATH} includes the sbin directories. */
  static ProcessBuilder of(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command);
    Map<String, String> environment = builder.environment();
    environment.put("PATH", environment.getOrDefault("PATH", "/usr/bin:/bin") + MORE_PROGRAMS);
    return builder;
  }

  /**
   * Runs a program with a script on its standard input, and waits for it to exit.
   *
   * @param launcher a prefix from {@link Namespace#launcher}, or empty for the current namespace
   * @throws NamespacesUnavailableException if the program is missing, fails or times out
   */
  static void feed(List<String> launcher, List<String> program, String script) {
    List<String> command = new ArrayList<>(launcher);
    command.addAll(program);
    feed(command, script, TIMEOUT);
  }

  /** Runs a command, and kills it if it has not exited within the timeout. */
  static void feed(List<String> command, String script, Duration timeout) {
    try {
      // Files are used instead of pipes, on which reads and writes would block without a timeout.
      Path input = Files.createTempFile("capstan-netns", ".in");
      Path output = Files.createTempFile("capstan-netns", ".out");
      try {
        Files.writeString(input, script);
        Process process =
            of(command)
                .redirectInput(input.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
          boolean exited = process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
          if (!exited || process.exitValue() != 0) {
            String printed =
                new String(Files.readAllBytes(output), StandardCharsets.UTF_8)
                    .strip()
                    .replace("\n", "; ");
            throw new NamespacesUnavailableException(
                "%s%s: %s"
                    .formatted(String.join(" ", command), exited ? "" : " timed out", printed));
          }
        } finally {
          process.destroyForcibly();
        }
      } finally {
        Files.delete(input);
        Files.delete(output);
      }
    } catch (IOException e) {
      throw new NamespacesUnavailableException(String.valueOf(e.getMessage()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for " + command, e);
    }
  }
}
