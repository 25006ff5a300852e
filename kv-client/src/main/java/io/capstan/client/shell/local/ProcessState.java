package io.capstan.client.shell.local;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;

/** The scheduling state of a process, from {@code /proc} on Linux and from ps(1) elsewhere. */
public final class ProcessState {
  private static final boolean HAS_PROC = Files.exists(Path.of("/proc/self/stat"));

  private ProcessState() {}

  /** Returns true if a signal such as SIGSTOP has suspended the process. */
  public static boolean isStopped(long pid) {
    return letter(pid) == 'T';
  }

  /** Returns true if the process is gone, or is a zombie, which Java reports as alive. */
  public static boolean hasExited(long pid) {
    char state = letter(pid);
    return state == ProcFs.DEAD || state == 'Z';
  }

  private static char letter(long pid) {
    try {
      return HAS_PROC ? ProcFs.state(Path.of("/proc", Long.toString(pid))) : letterFromPs(pid);
    } catch (IOException gone) {
      return ProcFs.DEAD;
    }
  }

  static char letterFromPs(long pid) throws IOException {
    Process ps =
        new ProcessBuilder("ps", "-o", "state=", "-p", Long.toString(pid))
            .redirectError(Redirect.DISCARD)
            .start();
    try (InputStream output = ps.getInputStream()) {
      String state = new String(output.readAllBytes(), US_ASCII).strip();
      return state.isEmpty() ? ProcFs.DEAD : state.charAt(0);
    }
  }
}
