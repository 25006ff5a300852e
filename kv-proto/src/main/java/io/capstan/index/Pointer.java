package io.capstan.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** A parsed JSON pointer (RFC 6901). Immutable. */
final class Pointer {
  private static final int POSITION_DIGITS_MAX = 9;

  private final byte[][] names;

  /** For each step, the array position that its name denotes, or -1. */
  private final int[] positions;

  /** Parses a pointer that {@link IndexDefinitions#check} accepts. Never throws. */
  Pointer(String text) {
    String[] steps = text.split("/", -1);
    names = new byte[steps.length - 1][];
    positions = new int[names.length];
    for (int i = 0; i < names.length; i++) {
      names[i] = steps[i + 1].replace("~1", "/").replace("~0", "~").getBytes(UTF_8);
      positions[i] = position(names[i]);
    }
  }

  int steps() {
    return names.length;
  }

  boolean hasName(int step, byte[] text, int from, int to) {
    return Arrays.equals(names[step], 0, names[step].length, text, from, to);
  }

  boolean hasPosition(int step, int position) {
    return positions[step] == position;
  }

  private static int position(byte[] name) {
    boolean leadingZero = name.length > 1 && name[0] == '0';
    if (name.length == 0 || name.length > POSITION_DIGITS_MAX || leadingZero) {
      return -1;
    }
    int position = 0;
    for (byte digit : name) {
      if (!JsonTokens.isDigit(digit)) {
        return -1;
      }
      position = position * 10 + (digit - '0');
    }
    return position;
  }
}
