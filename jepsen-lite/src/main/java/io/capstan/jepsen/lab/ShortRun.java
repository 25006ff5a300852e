package io.capstan.jepsen.lab;

import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Timers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/**
 * A foreground run of one brief seed whose result is not saved.
 *
 * @param limit the time after which an attempt fails
 */
public record ShortRun(SeedRunner attempt, Terminal terminal, boolean json, Duration limit) {
  public static final Duration LIMIT = Duration.ofMinutes(3);

  /** Runs the seed and returns true if it finished in time with the expected outcome. */
  public boolean run(long seed) {
    String lab = attempt.lab().name();
    terminal.say(
        "%s seed %d; rerun with: kv lab %1$s --short --seed %2$d%3$s"
            .formatted(lab, seed, attempt.requiresLiveness() ? " --require-liveness" : ""));
    return attempt.withOneRerun(number -> runOnce(seed, number), terminal::say);
  }

  /** Returns the result of one attempt, or empty if it timed out. */
  private Optional<ResultLine> runOnce(long seed, int number) {
    String lab = attempt.lab().name();
    Path directory = createTempDirectory(lab);
    LabContext context = new LabContext(directory, text -> terminal.say("    " + text));
    CompletableFuture<ResultLine> result =
        CompletableFuture.supplyAsync(
            () -> attempt.run(seed, true, number, context),
            task -> Threads.start("lab-" + lab, task));
    try {
      ResultLine line = Timers.system().failAfter(limit, result).join();
      finish(line, directory);
      return Optional.of(line);
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof TimeoutException)) {
        throw e;
      }
      abortAfterTimeout(seed, directory);
      return Optional.empty();
    }
  }

  /**
   * Kills the processes of a seed that timed out. Unlike the seed's thread, they would outlive this
   * process, which is about to exit.
   */
  private void abortAfterTimeout(long seed, Path directory) {
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    String lab = attempt.lab().name();
    terminal.say("%s seed %d: timed out after %d s".formatted(lab, seed, limit.toSeconds()));
    terminal.say("    files kept in " + directory);
  }

  private static Path createTempDirectory(String lab) {
    try {
      return Files.createTempDirectory("kv-lab-" + lab + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void finish(ResultLine line, Path directory) {
    terminal.out().println(json ? line.json() : line.summary());
    try {
      if (line.outcome().asExpected()) {
        Directories.remove(directory);
      } else {
        terminal.say("    files kept in " + directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
