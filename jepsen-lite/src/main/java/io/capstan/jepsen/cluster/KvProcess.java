package io.capstan.jepsen.cluster;

import io.capstan.client.shell.CommandFailed;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A launcher for {@code kv} commands that use the network the same way as a given node. */
record KvProcess(ServerJvm jvm, NodePlan plan) {
  private static final String MAIN = "io.capstan.client.shell.Kv";
  private static final int MINUTES_MAX = 2;

  /**
   * Runs one command, writing its output to {@code kv.log} in the node's directory.
   *
   * @throws CommandFailed if the command fails or times out
   */
  void run(List<String> words) {
    Path log = log();
    try {
      Process process = start(words);
      if (!process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
        process.destroyForcibly();
        throw failure(words, "timed out after " + MINUTES_MAX + " minutes", log);
      }
      if (process.exitValue() != 0) {
        throw failure(words, "exited with code " + process.exitValue(), log);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while kv ran", e);
    }
  }

  /** Starts one command, with the same output as {@link #run}. */
  Process start(List<String> words) throws IOException {
    return Watchdog.start(
        new ProcessBuilder(jvm.commandBeside(plan, MAIN, words))
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(log().toFile()));
  }

  private Path log() {
    return plan.directory().resolve("kv.log");
  }

  private static CommandFailed failure(List<String> words, String how, Path log)
      throws IOException {
    return CommandFailed.unavailable(
        "kv %s %s: %s".formatted(String.join(" ", words), how, Files.readString(log).strip()),
        "see " + log);
  }
}
