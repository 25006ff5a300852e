package io.capstan.client.shell.output;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;

/** Text formatting of keys, values and versions. */
public final class Bytes {
  private Bytes() {}

  /** Decodes the bytes, or returns empty if they are not valid UTF-8. */
  public static Optional<String> utf8(byte[] bytes) {
    try {
      var decoder = StandardCharsets.UTF_8.newDecoder();
      return Optional.of(decoder.decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException notText) {
      return Optional.empty();
    }
  }

  /** Returns true if the bytes are valid UTF-8 without control characters. */
  public static boolean fitOneLine(byte[] bytes) {
    return utf8(bytes).filter(text -> text.chars().noneMatch(Character::isISOControl)).isPresent();
  }

  /** Returns the bytes as text if they {@linkplain #fitOneLine fit on one line}, or else as hex. */
  public static String printed(byte[] bytes) {
    return utf8(bytes).filter(text -> fitOneLine(bytes)).orElseGet(() -> "0x" + hex(bytes));
  }

  /**
   * Returns the bytes as text with control characters escaped, or as hex if they are not UTF-8.
   * Intended for messages, not for machine-readable output.
   */
  public static String visible(byte[] bytes) {
    return utf8(bytes).map(Bytes::visible).orElseGet(() -> "0x" + hex(bytes));
  }

  /** Escapes control characters, Java style, so that the text is safe to print to a terminal. */
  public static String visible(String text) {
    var shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      switch (each) {
        case '\n' -> shown.append("\\n");
        case '\r' -> shown.append("\\r");
        case '\t' -> shown.append("\\t");
        default -> {
          if (Character.isISOControl(each)) {
            shown.append("\\u").append(HexFormat.of().toHexDigits(each));
          } else {
            shown.append(each);
          }
        }
      }
    }
    return shown.toString();
  }

  public static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }
}
