package io.capstan.client.shell.output;

/** The words of the commands that messages advise, in a form that users can paste. */
public final class ShellWords {
  private ShellWords() {}

  /** Quotes a word for a POSIX shell, if necessary. */
  public static String quoted(String word) {
    return word.matches("[\\w./:,=+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
