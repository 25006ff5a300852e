package io.capstan.jepsen.report;

import java.util.Locale;

/** Escaping that makes untrusted text, such as keys, values and receipts, safe to display. */
final class PlainText {
  private static final int SHOWN_MAX = 120;

  private PlainText() {}

  /**
   * Replaces control, bidirectional, invisible and unencodable characters with {@code \}{@code u}
   * followed by the hexadecimal code point.
   */
  static String visible(String text) {
    StringBuilder shown = new StringBuilder(text.length());
    text.codePoints()
        .forEach(
            one -> {
              if (harmless(one)) {
                shown.appendCodePoint(one);
              } else {
                shown.append(String.format(Locale.ROOT, "\\u%04x", one));
              }
            });
    return shown.toString();
  }

  /** Escapes text like {@link #visible} and elides the middle if it is long. */
  static String brief(String text) {
    if (text.length() <= SHOWN_MAX) {
      return visible(text);
    }
    int half = SHOWN_MAX / 2;
    return visible(text.substring(0, half) + " … " + text.substring(text.length() - half))
        + " ("
        + Numbers.count(text.length())
        + " characters)";
  }

  private static boolean harmless(int one) {
    return switch (Character.getType(one)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.UNASSIGNED,
          Character.PRIVATE_USE,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }
}
