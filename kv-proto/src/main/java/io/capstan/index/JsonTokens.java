package io.capstan.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The tokens of JSON (RFC 8259) in UTF-8. A method whose name ends in {@code End} takes the offset
 * of a token's first byte, and returns the offset after its last byte, or {@link #INVALID}.
 */
final class JsonTokens {
  static final int INVALID = -1;

  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;

  /** The letters of the short escapes, and the characters for which they stand. */
  private static final String ESCAPES = "\"\\/bfnrt";

  private static final String ESCAPED = "\"\\/\b\f\n\r\t";

  private JsonTokens() {}

  /** Returns the unsigned byte at the offset, or -1 beyond the end. */
  static int at(byte[] json, int offset) {
    return offset < json.length ? json[offset] & 0xFF : -1;
  }

  static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  static int skipSpace(byte[] json, int offset) {
    int i = offset;
    while (i < json.length && isSpace(json[i])) {
      i++;
    }
    return i;
  }

  static int skipDigits(byte[] json, int offset) {
    int i = offset;
    while (i < json.length && isDigit(json[i])) {
      i++;
    }
    return i;
  }

  static int scalarEnd(byte[] json, int start) {
    return switch (at(json, start)) {
      case '"' -> stringEnd(json, start);
      case 't' -> wordEnd(json, start, "true");
      case 'f' -> wordEnd(json, start, "false");
      case 'n' -> wordEnd(json, start, "null");
      default -> numberEnd(json, start);
    };
  }

  static int numberEnd(byte[] json, int start) {
    int i = at(json, start) == '-' ? start + 1 : start;
    i = at(json, i) == '0' ? i + 1 : digitsEnd(json, i);
    if (i != INVALID && at(json, i) == '.') {
      i = digitsEnd(json, i + 1);
    }
    if (i != INVALID && (at(json, i) == 'e' || at(json, i) == 'E')) {
      int sign = at(json, i + 1);
      i = digitsEnd(json, sign == '+' || sign == '-' ? i + 2 : i + 1);
    }
    return i;
  }

  static int stringEnd(byte[] json, int start) {
    int i = start + 1;
    while (i != INVALID) {
      i = skipPlainWords(json, i);
      int c = at(json, i);
      if (c == '"') {
        return i + 1;
      } else if (c == '\\') {
        i = escapeEnd(json, i);
      } else if (c >= 0x80) {
        i = sequenceEnd(json, i);
      } else {
        i = c < ' ' ? INVALID : i + 1;
      }
    }
    return INVALID;
  }

  /** Returns the end of any value in a document that is known to be valid. */
  static int validValueEnd(byte[] json, int start) {
    int depth = 0;
    int i = start;
    do {
      byte c = json[i];
      if (c == '{' || c == '[') {
        depth++;
        i++;
      } else if (c == '}' || c == ']') {
        depth--;
        i++;
      } else {
        i = c == ',' || c == ':' || isSpace(c) ? i + 1 : scalarEnd(json, i);
      }
    } while (depth > 0);
    return i;
  }

  static boolean hasEscape(byte[] json, int start, int end) {
    for (int i = start; i < end; i++) {
      if (json[i] == '\\') {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the UTF-8 text of a valid string token. An escaped surrogate without a partner is
   * encoded like any other code point.
   */
  static byte[] text(byte[] json, int start, int end) {
    byte[] text = new byte[end - start - 2];
    int size = 0;
    int i = start + 1;
    while (i < end - 1) {
      if (json[i] != '\\') {
        text[size++] = json[i++];
      } else {
        int codePoint = unescape(json, i);
        size = putCodePoint(text, size, codePoint);
        i = codePoint > 0xFFFF ? i + 12 : escapeEnd(json, i);
      }
    }
    return size == text.length ? text : Arrays.copyOf(text, size);
  }

  /** Skips printable ASCII other than quotes and backslashes, eight bytes at a time. */
  private static int skipPlainWords(byte[] json, int offset) {
    int i = offset;
    for (; i <= json.length - Long.BYTES; i += Long.BYTES) {
      long word = (long) WORDS.get(json, i);
      // A subtraction sets a byte's high bit if the byte is too small. Its borrow can only
      // disturb later bytes, so the lowest bit marks the first special byte.
      long quotes = (word ^ (ONES * '"')) - ONES;
      long backslashes = (word ^ (ONES * '\\')) - ONES;
      long special = (word | quotes | backslashes | (word - ONES * ' ')) & HIGH_BITS;
      if (special != 0) {
        return i + Long.numberOfTrailingZeros(special) / Byte.SIZE;
      }
    }
    return i;
  }

  /** Accepts the multi-byte sequences of RFC 3629, which exclude overlong forms and surrogates. */
  private static int sequenceEnd(byte[] json, int start) {
    int first = at(json, start);
    int second = at(json, start + 1);
    int secondMin = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80;
    int secondMax = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF;
    if (first < 0xC2 || first > 0xF4 || second < secondMin || second > secondMax) {
      return INVALID;
    }
    int end = start + (first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4);
    for (int i = start + 2; i < end; i++) {
      if ((at(json, i) & 0xC0) != 0x80) {
        return INVALID;
      }
    }
    return end;
  }

  private static int escapeEnd(byte[] json, int start) {
    int letter = at(json, start + 1);
    if (letter == 'u') {
      return hexUnit(json, start + 2) == INVALID ? INVALID : start + 6;
    }
    return letter > 0 && ESCAPES.indexOf(letter) >= 0 ? start + 2 : INVALID;
  }

  /** Returns the code point of a valid escape, or of two escapes that form a surrogate pair. */
  private static int unescape(byte[] json, int start) {
    if (json[start + 1] != 'u') {
      return ESCAPED.charAt(ESCAPES.indexOf(json[start + 1]));
    }
    char unit = (char) hexUnit(json, start + 2);
    if (json[start + 6] != '\\' || json[start + 7] != 'u') {
      return unit;
    }
    char next = (char) hexUnit(json, start + 8);
    return Character.isSurrogatePair(unit, next) ? Character.toCodePoint(unit, next) : unit;
  }

  private static int hexUnit(byte[] json, int start) {
    int unit = 0;
    for (int i = start; i < start + 4; i++) {
      int c = at(json, i);
      int lower = c | 0x20;
      if (!isDigit(c) && (lower < 'a' || lower > 'f')) {
        return INVALID;
      }
      unit = unit * 16 + (isDigit(c) ? c - '0' : lower - 'a' + 10);
    }
    return unit;
  }

  private static int putCodePoint(byte[] text, int offset, int codePoint) {
    if (codePoint < 0x80) {
      text[offset] = (byte) codePoint;
      return offset + 1;
    }
    int size = codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 4;
    text[offset] = (byte) ((0xFF00 >> size) | (codePoint >> (6 * (size - 1))));
    for (int i = 1; i < size; i++) {
      text[offset + i] = (byte) (0x80 | ((codePoint >> (6 * (size - 1 - i))) & 0x3F));
    }
    return offset + size;
  }

  private static int digitsEnd(byte[] json, int start) {
    int end = skipDigits(json, start);
    return end == start ? INVALID : end;
  }

  private static int wordEnd(byte[] json, int start, String word) {
    for (int i = 0; i < word.length(); i++) {
      if (at(json, start + i) != word.charAt(i)) {
        return INVALID;
      }
    }
    return start + word.length();
  }

  private static boolean isSpace(byte c) {
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
  }
}
