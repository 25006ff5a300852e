package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;

/** Escaping that makes untrusted text, such as keys, values and receipts, safe to display. */
final class PlainText {
  private static final int SHOWN_MAX = 120;

  private PlainText() {}

  /** Escapes text like {@link Markup#visible} and elides the middle if it is long. */
  static String abbreviate(String text) {
    if (text.length() <= SHOWN_MAX) {
      return Markup.visible(text);
    }
    int half = SHOWN_MAX / 2;
    return Markup.visible(text.substring(0, half) + " … " + text.substring(text.length() - half))
        + " ("
        + Numbers.count(text.length())
        + " characters)";
  }
}
