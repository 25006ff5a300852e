package io.capstan.protocol;

import com.google.protobuf.ByteString;
import java.util.OptionalLong;

/** The row encoding of a signed 64-bit integer: ASCII digits with an optional minus sign. */
public final class DecimalNumber {
  private static final int LENGTH_MAX = Long.toString(Long.MIN_VALUE).length();

  private DecimalNumber() {}

  public static ByteString format(long number) {
    return ByteString.copyFromUtf8(Long.toString(number));
  }

  /** Parses a number, or returns empty if the bytes are malformed or overflow 64 bits. */
  public static OptionalLong parse(ByteString text) {
    if (!isDecimal(text)) {
      return OptionalLong.empty();
    }
    try {
      return OptionalLong.of(Long.parseLong(text.toStringUtf8()));
    } catch (NumberFormatException tooLarge) {
      return OptionalLong.empty();
    }
  }

  private static boolean isDecimal(ByteString text) {
    if (text.isEmpty() || text.size() > LENGTH_MAX) {
      return false;
    }
    int start = text.byteAt(0) == '-' ? 1 : 0;
    for (int i = start; i < text.size(); i++) {
      if (text.byteAt(i) < '0' || text.byteAt(i) > '9') {
        return false;
      }
    }
    return text.size() > start;
  }
}
