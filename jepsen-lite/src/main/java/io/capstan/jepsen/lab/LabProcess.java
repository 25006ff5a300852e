package io.capstan.jepsen.lab;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.local.Detacher;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerJvm;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The process of a background run. It runs in its own session, so closing the terminal does not
 * stop it, and from a copy of Capstan, so rebuilding does not affect it.
 *
 * @param environment the environment variables of the current process
 */
public record LabProcess(LabFiles files, Await await, Map<String, String> environment) {
  private static final Duration START_MAX = Duration.ofMinutes(1);
  private static final Duration END_MAX = Duration.ofSeconds(10);

  /** Returns the arguments of the equivalent foreground run. */
  private static List<String> arguments(
      LabFiles files, Seeds seeds, List<String> flags, String commit) {
    List<String> arguments = new ArrayList<>(List.of("lab", files.lab(), "--foreground"));
    arguments.addAll(List.of("--seeds", seeds.toString()));
    arguments.addAll(List.of("--results", files.results().toString()));
    arguments.addAll(List.of("--work", files.work().toString(), "--commit", commit));
    arguments.addAll(flags);
    return arguments;
  }

  /**
   * Launches the process and waits until the run has started.
   *
   * @param flags further options of the run, such as {@code --resume}
   * @return the process id
   * @throws CommandFailed if another lab is writing to the same results file, or the process exits
   *     immediately
   */
  public long start(Installation installation, Seeds seeds, List<String> flags, String commit) {
    if (ResultsFile.isOpen(files.results())) {
      throw CommandFailed.unavailable(
          "a lab is writing to " + files.results() + " already" + describeProcess(),
          "see: kv lab status   (kv lab stop " + files.lab() + " stops it)");
    }
    List<String> command = new ArrayList<>(Detacher.find(environment));
    command.add(installation.copyTo(files.distributionCopy()).launcher().toString());
    command.addAll(arguments(files, seeds, flags, commit));
    Process process = launch(command);
    await.until(
        () -> "the lab has started", START_MAX, () -> hasStarted(process) || !process.isAlive());
    if (!hasStarted(process)) {
      throw CommandFailed.unavailable(
          "the lab exited immediately with exit code " + process.exitValue(),
          "see its log: " + files.log());
    }
    return process.pid();
  }

  private boolean hasStarted(Process process) {
    return RunState.read(files.state()).filter(run -> run.pid() == process.pid()).isPresent();
  }

  private Process launch(List<String> command) {
    try {
      Files.createDirectories(files.work());
      ProcessBuilder builder = new ProcessBuilder(command);
      builder.environment().put(ServerJvm.ARCHIVES_VARIABLE, files.distributionCopy().toString());
      return builder
          .redirectInput(Redirect.from(new File("/dev/null")))
          .redirectOutput(Redirect.appendTo(files.log().toFile()))
          .redirectErrorStream(true)
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + command.get(0), e);
    }
  }

  private String describeProcess() {
    return RunState.read(files.state()).map(run -> ": process " + run.pid()).orElse("");
  }

  /**
   * Stops the process with SIGTERM, or with SIGKILL after a timeout, then kills its descendants.
   *
   * @return the process id, or empty if no run was in progress
   */
  public Optional<Long> stop() {
    Optional<Long> pid =
        RunState.read(files.state())
            .map(RunState::pid)
            .filter(recorded -> ResultsFile.isOpen(files.results()));
    pid.flatMap(ProcessHandle::of).ifPresent(this::terminate);
    return pid;
  }

  private void terminate(ProcessHandle lab) {
    List<ProcessHandle> descendants = lab.descendants().toList();
    lab.destroy();
    try {
      await.until(() -> "the lab has stopped", END_MAX, () -> !ResultsFile.isOpen(files.results()));
    } catch (IllegalStateException tooLong) {
      lab.destroyForcibly();
    }
    descendants.forEach(ProcessHandle::destroyForcibly);
  }
}
