package io.capstan.index;

import com.google.protobuf.ByteString;
import java.util.Arrays;

/**
 * A builder of the encoding of a tuple of values. Encodings compare as unsigned bytes like their
 * tuples, and no value's encoding is a prefix of another's, so any bytes can follow. The high four
 * bits of a value's first byte are its kind. Not thread-safe.
 */
final class ValueEncoder {
  /** The distance between the first bytes of two kinds. */
  static final int KIND_STEP = 0x10;

  static final int FALSE = 0x10;
  private static final int TRUE = 0x11;
  private static final int NEGATIVE = 0x20;
  private static final int ZERO = 0x21;
  private static final int POSITIVE = 0x22;
  static final int TEXT = 0x30;

  private static final int END = 0;

  /** In text, the bytes 0 and 1 become this byte, followed by 1 and 2. */
  private static final int ESCAPE = 1;

  /** An exponent up to this magnitude takes one byte. Others take a marker and four bytes. */
  private static final int SHORT_EXPONENT_MAX = 126;

  private static final int LOW_EXPONENT = 0x00;
  private static final int HIGH_EXPONENT = 0xFF;

  /** Exceeds every valid exponent, even after the decimal point has moved by a whole value. */
  private static final long EXPONENT_CEILING = 1L << 40;

  private byte[] bytes = new byte[48];
  private int size;
  private boolean oversized;

  /** Returns true if the values exceed a limit. The bytes are then meaningless. */
  boolean isOversized() {
    return oversized;
  }

  int size() {
    return size;
  }

  byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }

  ByteString toByteString() {
    return ByteString.copyFrom(bytes, 0, size);
  }

  /** Appends the valid JSON string, number or boolean that begins at the offset. */
  ValueEncoder scalar(byte[] json, int start) {
    switch (json[start]) {
      case '"' -> text(JsonTokens.text(json, start, JsonTokens.stringEnd(json, start)));
      case 't' -> bool(true);
      case 'f' -> bool(false);
      default -> number(json, start);
    }
    return this;
  }

  void bool(boolean value) {
    put(value ? TRUE : FALSE);
  }

  /** Appends UTF-8 text, which is normalized if it is a time. */
  void text(byte[] text) {
    textPrefix(TimeText.normalize(text));
    put(END);
  }

  /** Appends the bytes with which the encoding of every text with this prefix begins. */
  void textPrefix(byte[] text) {
    put(TEXT);
    for (int i = 0; i < text.length && !oversized; i++) {
      if (text[i] == END || text[i] == ESCAPE) {
        put(ESCAPE);
        put(text[i] + 1);
      } else {
        put(text[i]);
      }
    }
  }

  /**
   * Appends the valid JSON number that begins at the offset. Its magnitude is written as 0.DIGITS
   * times a power of ten, without leading or trailing zeros, and is inverted if it is negative.
   */
  void number(byte[] json, int start) {
    boolean negative = json[start] == '-';
    int first = negative ? start + 1 : start;
    int point = JsonTokens.skipDigits(json, first);
    int end = JsonTokens.at(json, point) == '.' ? JsonTokens.skipDigits(json, point + 1) : point;
    while (first < end && json[first] <= '0') {
      first++;
    }
    if (first == end) {
      put(ZERO);
      return;
    }
    put(negative ? NEGATIVE : POSITIVE);
    int magnitude = size;
    putExponent(writtenExponent(json, end) + (first < point ? point - first : point - first + 1));
    putDigits(json, first, end);
    for (int i = magnitude; negative && i < size; i++) {
      bytes[i] = (byte) ~bytes[i];
    }
  }

  /** Returns the offset after the encoded value that begins at the given offset. */
  static int valueEnd(ByteString encoded, int start) {
    int type = encoded.byteAt(start);
    int i = start + 1;
    if (type == FALSE || type == TRUE || type == ZERO) {
      return i;
    }
    if (type != TEXT) {
      // Inverting a marker gives the other marker.
      int exponent = encoded.byteAt(i) & 0xFF;
      i += exponent == LOW_EXPONENT || exponent == HIGH_EXPONENT ? 1 + Integer.BYTES : 1;
    }
    byte terminator = (byte) (type == NEGATIVE ? ~END : END);
    while (encoded.byteAt(i) != terminator) {
      i++;
    }
    return i + 1;
  }

  /** Returns the exponent that follows a number's digits, or 0 if there is none. */
  private static long writtenExponent(byte[] json, int offset) {
    if (JsonTokens.at(json, offset) != 'e' && JsonTokens.at(json, offset) != 'E') {
      return 0;
    }
    byte sign = json[offset + 1];
    long exponent = 0;
    int i = JsonTokens.isDigit(sign) ? offset + 1 : offset + 2;
    for (; JsonTokens.isDigit(JsonTokens.at(json, i)); i++) {
      exponent = Math.min(exponent * 10 + (json[i] - '0'), EXPONENT_CEILING);
    }
    return sign == '-' ? -exponent : exponent;
  }

  private void putExponent(long exponent) {
    if (Math.abs(exponent) <= SHORT_EXPONENT_MAX) {
      put((int) exponent + 0x80);
      return;
    }
    oversized |= exponent != (int) exponent;
    put(exponent < 0 ? LOW_EXPONENT : HIGH_EXPONENT);
    for (int shift = Integer.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      put((int) (exponent >> shift));
    }
  }

  /** Writes each pair of digits as its value plus one. The first digit is not zero. */
  private void putDigits(byte[] json, int first, int end) {
    int last = end - 1;
    while (json[last] <= '0') {
      last--;
    }
    int tens = -1;
    for (int i = first; i <= last && !oversized; i++) {
      if (json[i] == '.') {
        continue;
      }
      if (tens < 0) {
        tens = (json[i] - '0') * 10;
      } else {
        put(tens + (json[i] - '0') + 1);
        tens = -1;
      }
    }
    if (tens >= 0) {
      put(tens + 1);
    }
    put(END);
  }

  private void put(int value) {
    if (size == FieldExtractor.ENTRY_BYTES_MAX) {
      oversized = true;
      return;
    }
    if (size == bytes.length) {
      bytes = Arrays.copyOf(bytes, size * 4);
    }
    bytes[size++] = (byte) value;
  }
}
