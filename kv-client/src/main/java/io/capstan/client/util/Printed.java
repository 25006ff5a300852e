package io.capstan.client.util;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Formats bytes for {@code toString}: printable UTF-8 as text, anything else as hexadecimal. */
public final class Printed {
  private static final int BYTES_MAX = 64;

  private Printed() {}

  public static String bytes(byte[] bytes) {
    if (bytes.length > BYTES_MAX) {
      return bytes.length + " bytes";
    }
    try {
      String text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.chars().anyMatch(Character::isISOControl) ? hex(bytes) : text;
    } catch (CharacterCodingException notText) {
      return hex(bytes);
    }
  }

  public static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }
}
