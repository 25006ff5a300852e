package io.capstan.internal.sdk.request;

import java.util.HexFormat;

/** The text of keys in messages. */
public final class KeyText {
  private static final int KEY_CHARACTERS_MAX = 100;

  private KeyText() {}

  /** Formats a key for a message, escaping control characters and truncating long keys. */
  public static String printed(Object key) {
    String text = key instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : key.toString();
    return isShortAscii(text) ? text : escaped(text);
  }

  private static boolean isShortAscii(String text) {
    boolean plain = text.length() <= KEY_CHARACTERS_MAX;
    for (int i = 0; plain && i < text.length(); i++) {
      plain = text.charAt(i) >= ' ' && text.charAt(i) <= '~';
    }
    return plain;
  }

  private static String escaped(String text) {
    StringBuilder line = new StringBuilder();
    text.codePoints()
        .limit(KEY_CHARACTERS_MAX)
        .forEach(c -> {
          if (Character.isISOControl(c) || Character.getType(c) == Character.FORMAT) {
            line.append("\\u%04x".formatted(c));
          } else {
            line.appendCodePoint(c);
          }
        });
    return text.codePointCount(0, text.length()) > KEY_CHARACTERS_MAX ? line + "…" : "" + line;
  }
}
