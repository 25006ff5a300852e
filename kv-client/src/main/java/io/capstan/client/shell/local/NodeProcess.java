package io.capstan.client.shell.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Operations on a node's process, which is found through the pid file written by {@code kv up} or,
 * for a node started by hand, the one written by the node itself.
 *
 * <p>Pids can be reused, so a pid is trusted only if the process was started with the node's
 * configuration file or has the node's data files open. A zombie process meets neither condition.
 */
final class NodeProcess {
  private NodeProcess() {}

  /** Returns the node's process, if it is running. */
  static Optional<ProcessHandle> find(ClusterDirectory directory, LocalNode node) {
    Path configuration = directory.configuration(node);
    return process(directory.pidFile(node))
        .filter(process -> wasStartedWith(configuration, process))
        .or(() ->
            process(directory.ownPidFile(node))
                .filter(process -> hasOpenFileIn(directory.data(node), process)));
  }

  /**
   * Checks that the process uses this file, by any path, such as {@code /tmp} or {@code
   * /private/tmp}.
   */
  private static boolean wasStartedWith(Path configuration, ProcessHandle process) {
    String line = ProcFs.commandLine(process);
    String[] aroundFlag = line.split(" --config (?=/)", 2);
    try {
      return line.contains(configuration.toString())
          || (aroundFlag.length == 2
              && Path.of(aroundFlag[1]).toRealPath().equals(configuration.toRealPath()));
    } catch (IOException | InvalidPathException otherFile) {
      return false;
    }
  }

  private static Optional<ProcessHandle> process(Path pidFile) {
    return readPid(pidFile).flatMap(ProcessHandle::of).filter(ProcessHandle::isAlive);
  }

  /** Returns true if the process has a file open under the directory's real path. Linux only. */
  private static boolean hasOpenFileIn(Path directory, ProcessHandle process) {
    try {
      Path real = directory.toRealPath();
      return ProcFs.openFiles(process).stream().anyMatch(file -> file.startsWith(real));
    } catch (IOException noDirectory) {
      return false;
    }
  }

  /** The reason why a process is stuck, and the remedy. */
  record Hang(String what, String remedy) {
    String text() {
      return what + ": " + remedy;
    }
  }

  /** Returns the reason if the process is stopped or, on Linux, in uninterruptible sleep. */
  static Optional<Hang> hangs(ProcessHandle process) {
    List<Character> states = ProcFs.threadStates(process);
    if (ProcessState.isStopped(process.pid()) || states.contains('T') || states.contains('t')) {
      return Optional.of(new Hang("its process is paused", "kill -CONT " + process.pid()));
    }
    return states.contains('D')
        ? Optional.of(new Hang("its process waits for a disk", "look at dmesg"))
        : Optional.empty();
  }

  /** Sends SIGCONT to a stopped process, which otherwise cannot shut down gracefully. */
  static void resume(ProcessHandle process) {
    if (ProcessState.isStopped(process.pid())) {
      try {
        new ProcessBuilder("kill", "-CONT", Long.toString(process.pid())).start();
      } catch (IOException noSuchProgram) {
        // The process will be killed after the shutdown timeout.
      }
    }
  }

  static void remember(ClusterDirectory directory, LocalNode node, ProcessHandle process) {
    ClusterDirectory.replace(directory.pidFile(node), process.pid() + "\n");
  }

  static void forget(ClusterDirectory directory, LocalNode node) throws IOException {
    Files.deleteIfExists(directory.pidFile(node));
  }

  private static Optional<Long> readPid(Path file) {
    try {
      return Optional.of(Long.parseLong(Files.readString(file).strip()));
    } catch (IOException | NumberFormatException none) {
      return Optional.empty();
    }
  }
}
