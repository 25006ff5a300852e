package io.capstan.client.shell.interactive;

import java.util.List;
import java.util.Optional;

/**
 * The tokenized form of one input, which may span several lines.
 *
 * <p>Spaces, tabs and newlines separate words. {@code '…'} quotes text literally. {@code "…"}
 * supports the escapes {@code \"}, {@code \\}, {@code \n} and {@code \t}; any other backslash is
 * literal. {@code """…"""} quotes lines literally, dropping the newline just after the opening
 * delimiter and the one just before the closing delimiter. Outside quotes, a backslash escapes the
 * next character, or continues the line if a newline follows. A line that starts with {@code #} is
 * a comment. A value that is a JSON object or array is one word, and is kept as typed.
 *
 * @param missing the delimiter that incomplete input still needs, or empty if it is complete
 * @param mayOpenJson whether the input is complete, but its end may also be the first line of JSON
 */
record Words(List<Word> words, Optional<String> missing, boolean mayOpenJson) {
  Words {
    words = List.copyOf(words);
  }

  /** An unquoted word and its range {@code [start, end)} in the input. */
  record Word(String text, int start, int end) {}

  /** Tokenizes the input. For incomplete input, returns the words so far. */
  static Words of(String input) {
    return new WordScanner(input).scan();
  }

  /** Returns whether {@code line} continues JSON that the end of {@code input} opens. */
  static boolean continuesJson(String input, String line) {
    return of(input + "\n" + line).words().stream()
        .anyMatch(word -> word.start() < input.length() && word.end() > input.length());
  }

  List<String> texts() {
    return words.stream().map(Word::text).toList();
  }

  /** Quotes a word if necessary so that it is parsed back unchanged. */
  static String quoted(String text) {
    boolean plain =
        !text.isEmpty()
            && !text.matches("[\\[{][^\\]}]*")
            && text.chars().noneMatch(c -> Character.isWhitespace(c) || "'\"\\#".indexOf(c) >= 0);
    return plain ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
