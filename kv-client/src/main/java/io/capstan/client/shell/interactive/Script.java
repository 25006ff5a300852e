package io.capstan.client.shell.interactive;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A non-interactive runner of shell lines. Stops at a failure unless {@code keepGoing} is set. */
record Script(Terminal terminal, Shell shell, boolean keepGoing) {
  /**
   * Runs the script and returns the first nonzero exit code, or 0. A missing commit is a failure.
   */
  int run(LineSource lines) {
    int code;
    boolean discarded;
    try {
      code = runLines(lines);
    } finally {
      discarded = shell.discardTransaction();
    }
    return discarded && code == Exit.OK.code() ? Exit.REFUSED.code() : code;
  }

  private int runLines(LineSource lines) {
    int first = Exit.OK.code();
    int number = 0;
    String line = next(lines);
    while (line != null && !shell.ended()) {
      int begin = ++number;
      String input = line;
      String ahead = Words.of(input).mayOpenJson() ? next(lines) : null;
      if (ahead != null && Words.continuesJson(input, ahead)) {
        number++;
        input += "\n" + ahead;
        ahead = null;
      }
      while (Words.of(input).missing().isPresent() && (line = next(lines)) != null) {
        number++;
        input += "\n" + line;
      }
      int code = shell.run(input);
      first = first == 0 ? code : first;
      if (code != 0 && !keepGoing) {
        terminal.say(
            "kv: stopped at line " + begin + "; use --keep-going to continue after failures");
        return code;
      }
      line = ahead == null ? next(lines) : ahead;
    }
    return first;
  }

  private static @Nullable String next(LineSource lines) {
    try {
      return lines.next();
    } catch (IOException e) {
      throw CommandFailed.unavailable("cannot read the script: " + e.getMessage(), "run it again");
    }
  }
}
