package io.capstan.jepsen.nemesis.netns;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Utilities for running system tools. */
final class Program {
  private static final long SECONDS_MAX = 10;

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
   * @throws NamespacesUnavailableException if the program is missing or fails
   */
  static void feed(List<String> launcher, List<String> program, String script) {
    List<String> command = new ArrayList<>(launcher);
    command.addAll(program);
    try {
      Process process = of(command).redirectErrorStream(true).start();
      try (Writer input = process.outputWriter(StandardCharsets.UTF_8)) {
        input.write(script);
      }
      String printed =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
              .strip()
              .replace("\n", "; ");
      if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new NamespacesUnavailableException(
            "%s: %s".formatted(String.join(" ", command), printed));
      }
    } catch (IOException e) {
      throw new NamespacesUnavailableException(String.valueOf(e.getMessage()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for " + command, e);
    }
  }
}
