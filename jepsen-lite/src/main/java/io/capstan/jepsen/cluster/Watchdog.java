package io.capstan.jepsen.cluster;

import io.capstan.runtime.Futures;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;

/**
 * A watchdog that kills a child process with SIGKILL when this process exits for any reason. A
 * helper shell reads the child's pid, then waits for EOF on a pipe that only this process holds
 * open. The shell is not the child's parent, so signals reach the child directly.
 */
final class Watchdog {
  /** The shell ignores terminal signals, so that it outlives this process and can clean up. */
  private static final String WAIT_AND_KILL =
      "trap '' HUP INT TERM; read process; read end; kill -9 \"$process\"";

  private Watchdog() {}

  static Process start(ProcessBuilder program) throws IOException {
    Process shell =
        new ProcessBuilder("sh", "-c", WAIT_AND_KILL)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD)
            .start();
    try {
      Process process = program.start();
      Writer toShell = shell.outputWriter();
      toShell.write(process.pid() + "\n");
      toShell.flush();
      // Stop the watchdog before the pid can be reused.
      Futures.reportFailure(process.onExit().thenRun(shell::destroyForcibly));
      return process;
    } catch (IOException e) {
      var unused = shell.destroyForcibly();
      throw e;
    }
  }
}
