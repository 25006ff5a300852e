package io.capstan.jepsen.network.docker;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A wrapper around the {@code docker} CLI, which starts one process per command. */
final class Docker {
  static final String PROGRAM = "docker";

  private Docker() {}

  static String run(List<String> words) {
    return run(words.toArray(String[]::new));
  }

  /**
   * Runs {@code docker} with these arguments and returns its stripped standard output.
   *
   * @throws DockerException if {@code docker} cannot be run or the command fails
   */
  static String run(String... words) {
    Process process = start(false, words);
    String printed = read(process.getInputStream());
    requireSuccess(process, words, read(process.getErrorStream()));
    return printed;
  }

  /** Runs a command and returns its combined standard output and standard error. */
  static String runForBoth(String... words) {
    Process process = start(true, words);
    String printed = read(process.getInputStream());
    requireSuccess(process, words, printed);
    return printed;
  }

  private static Process start(boolean both, String... words) {
    List<String> command = new ArrayList<>(List.of(PROGRAM));
    command.addAll(Arrays.asList(words));
    try {
      return new ProcessBuilder(command).redirectErrorStream(both).start();
    } catch (IOException e) {
      throw new DockerException("cannot run docker: " + e.getMessage(), e);
    }
  }

  private static String read(InputStream output) {
    try (output) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new DockerException("cannot read the output of docker: " + e.getMessage(), e);
    }
  }

  private static void requireSuccess(Process process, String[] words, String errorOutput) {
    try {
      if (process.waitFor() != 0) {
        throw new DockerException("docker %s: %s".formatted(String.join(" ", words), errorOutput));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while docker ran", e);
    }
  }
}
