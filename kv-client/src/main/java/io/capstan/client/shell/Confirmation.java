package io.capstan.client.shell;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** An interactive confirmation prompt for destructive operations. */
public final class Confirmation {
  private Confirmation() {}

  /**
   * Prompts the user and returns true if the answer is yes.
   *
   * @param consequence the effect of the operation, as a sentence without the final period
   * @param question a yes-or-no question
   * @throws CommandFailed if there is no interactive terminal, or the command runs in the kv shell
   */
  public static boolean given(Terminal terminal, String consequence, String question) {
    boolean canAsk =
        terminal.interactive().in() && terminal.interactive().err() && terminal.shared().isEmpty();
    if (!canAsk) {
      throw CommandFailed.usage(consequence, "to confirm it, add --yes");
    }
    terminal.err().print(consequence + ". " + question + " [y/N] ");
    terminal.err().flush();
    String answer = readLine(terminal).strip().toLowerCase(Locale.ROOT);
    return answer.equals("y") || answer.equals("yes");
  }

  private static String readLine(Terminal terminal) {
    try {
      String line =
          new BufferedReader(new InputStreamReader(terminal.in(), StandardCharsets.UTF_8))
              .readLine();
      return line == null ? "" : line;
    } catch (IOException e) {
      return "";
    }
  }
}
