package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import java.util.HexFormat;

/** Percent-decoding to bytes (RFC 3986). The JDK's decoders replace bytes that are not UTF-8. */
public final class PercentEncoding {
  private PercentEncoding() {}

  /**
   * Decodes part of a request target, in which each character stands for one byte.
   *
   * @throws IllegalArgumentException if an escape is malformed
   */
  public static ByteString decode(String text) {
    byte[] bytes = new byte[text.length()];
    int size = 0;
    int at = 0;
    while (at < text.length()) {
      if (text.charAt(at) != '%') {
        bytes[size++] = (byte) text.charAt(at++);
      } else if (at + 3 <= text.length()) {
        bytes[size++] = (byte) HexFormat.fromHexDigits(text, at + 1, at + 3);
        at += 3;
      } else {
        throw new IllegalArgumentException("incomplete escape");
      }
    }
    return ByteString.copyFrom(bytes, 0, size);
  }
}
