package io.capstan.client.shell.interactive;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The extent of an unquoted JSON object or array in a command line. It is found by tokens rather
 * than by a parser, so that JSON with a mistake is also kept as typed.
 *
 * @param end the offset after the JSON
 * @param complete false if the input ends before the closing bracket
 * @param hasField whether it contains a quoted name and a colon, which other words rarely do
 */
record JsonSpan(int end, boolean complete, boolean hasField) {
  private static final Pattern TOKEN =
      Pattern.compile(
          "\"(?:[^\"\\\\]++|\\\\.)*+\"(?<colon>\\s*+:)?|[\\s,\\[\\]{}]|\\\\\n"
              + "|-?\\d[\\d.eE+-]*+|true|false|null|(?<other>.)",
          Pattern.DOTALL);
  private static final Pattern WORD_END =
      Pattern.compile("[;,\\]}]*+(?=[ \t\r\n]|\\\\\n|\\\\?\\z)");
  private static final Pattern EMPTY_OBJECT = Pattern.compile("\\{\\s*}");

  /** Returns the JSON that opens at {@code start}, or empty for a word such as {@code {tag}/1}. */
  static Optional<JsonSpan> at(String input, int start) {
    Matcher token = TOKEN.matcher(input).region(start, input.length());
    boolean hasField = false;
    int depth = 0;
    while (token.find()) {
      hasField |= token.start("colon") >= 0;
      if (!hasField && token.start("other") >= 0) {
        return Optional.empty();
      }
      char first = input.charAt(token.start());
      if (first == '{' || first == '[') {
        depth++;
      } else if ((first == '}' || first == ']') && --depth == 0) {
        return closed(input, start, token.end(), hasField);
      }
    }
    return Optional.of(new JsonSpan(input.length(), false, hasField));
  }

  private static Optional<JsonSpan> closed(String input, int start, int end, boolean hasField) {
    Matcher rest = WORD_END.matcher(input).region(end, input.length());
    boolean isJson =
        hasField
            || input.charAt(start) == '['
            || EMPTY_OBJECT.matcher(input).region(start, end).matches();
    return isJson && rest.lookingAt()
        ? Optional.of(new JsonSpan(rest.end(), true, hasField))
        : Optional.empty();
  }
}
