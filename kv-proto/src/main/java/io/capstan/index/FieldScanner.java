package io.capstan.index;

import static io.capstan.index.JsonTokens.INVALID;

/**
 * One pass over a document, which validates it and finds the values of some pointers. It does not
 * recurse. A set of pointers is a bit mask of their positions in the array. Not thread-safe.
 */
final class FieldScanner {
  static final int ABSENT = -1;

  private final byte[] json;
  private final Pointer[] pointers;

  /** For each pointer, the offset of its value, or {@link #ABSENT}. */
  private final int[] starts;

  /** For each open container, the byte that closes it. */
  private final byte[] closers = new byte[FieldExtractor.JSON_DEPTH_MAX];

  /** For each open container that a pointer can reach, the pointers that lead into it. */
  private final int[] entering;

  /** For each open array that a pointer leads into, the position of its next element. */
  private final int[] positions;

  private int offset;
  private int depth;

  /** The pointers that lead to or through the value at the offset. */
  private int matching;

  /** Creates a scanner for pointers of at most {@code steps} steps. */
  FieldScanner(byte[] json, Pointer[] pointers, int steps) {
    this.json = json;
    this.pointers = pointers;
    starts = new int[pointers.length];
    entering = new int[steps];
    positions = new int[steps];
    matching = (1 << pointers.length) - 1;
  }

  /** Returns true if the document is valid. */
  boolean scan() {
    offset = hasByteOrderMark() ? 3 : 0;
    while (true) {
      int first = peek();
      int deeper = recordValue();
      boolean isContainer = first == '{' || first == '[';
      if (!(isContainer ? open(first, deeper) : advanceTo(JsonTokens.scalarEnd(json, offset)))) {
        return false;
      }
      boolean atFirstMember = isContainer && peek() != closers[depth - 1];
      if (!atFirstMember) {
        closeContainers();
        if (depth == 0) {
          return peek() < 0;
        }
      }
      if (!(atFirstMember || take(',')) || !beginMember()) {
        return false;
      }
    }
  }

  /** Returns the offset of a pointer's value in a valid document, or {@link #ABSENT}. */
  int start(int pointer) {
    return starts[pointer];
  }

  /**
   * Records the value at the offset for the pointers that end here, and returns those that go
   * deeper. The latter lose what they have found, because the last of duplicate names wins.
   */
  private int recordValue() {
    int deeper = 0;
    for (int rest = matching; rest != 0; rest &= rest - 1) {
      int pointer = Integer.numberOfTrailingZeros(rest);
      if (pointers[pointer].steps() == depth) {
        starts[pointer] = offset;
      } else {
        starts[pointer] = ABSENT;
        deeper |= 1 << pointer;
      }
    }
    return deeper;
  }

  private boolean open(int bracket, int deeper) {
    if (depth == closers.length) {
      return false;
    }
    if (depth < entering.length) {
      entering[depth] = deeper;
      positions[depth] = 0;
    }
    closers[depth++] = (byte) (bracket == '{' ? '}' : ']');
    offset++;
    return true;
  }

  private void closeContainers() {
    while (depth > 0 && take(closers[depth - 1])) {
      depth--;
    }
  }

  /** Advances to the next value of the innermost container, and finds the pointers that match. */
  private boolean beginMember() {
    int step = depth - 1;
    int candidates = step < entering.length ? entering[step] : 0;
    if (closers[step] == ']') {
      matching = candidates == 0 ? 0 : withPosition(candidates, step, positions[step]++);
      return true;
    }
    if (peek() != '"') {
      return false;
    }
    int name = offset;
    if (!advanceTo(JsonTokens.stringEnd(json, name))) {
      return false;
    }
    if (candidates == 0) {
      matching = 0;
    } else if (JsonTokens.hasEscape(json, name, offset)) {
      byte[] text = JsonTokens.text(json, name, offset);
      matching = withName(candidates, step, text, 0, text.length);
    } else {
      matching = withName(candidates, step, json, name + 1, offset - 1);
    }
    return take(':');
  }

  private int withName(int candidates, int step, byte[] text, int from, int to) {
    int found = 0;
    for (int rest = candidates; rest != 0; rest &= rest - 1) {
      int pointer = Integer.numberOfTrailingZeros(rest);
      found |= pointers[pointer].hasName(step, text, from, to) ? 1 << pointer : 0;
    }
    return found;
  }

  private int withPosition(int candidates, int step, int position) {
    int found = 0;
    for (int rest = candidates; rest != 0; rest &= rest - 1) {
      int pointer = Integer.numberOfTrailingZeros(rest);
      found |= pointers[pointer].hasPosition(step, position) ? 1 << pointer : 0;
    }
    return found;
  }

  /** Skips whitespace, and returns the next byte, or -1 at the end. */
  private int peek() {
    offset = JsonTokens.skipSpace(json, offset);
    return JsonTokens.at(json, offset);
  }

  private boolean take(int expected) {
    return peek() == expected && advanceTo(offset + 1);
  }

  private boolean advanceTo(int end) {
    offset = end;
    return end != INVALID;
  }

  private boolean hasByteOrderMark() {
    return JsonTokens.at(json, 0) == 0xEF
        && JsonTokens.at(json, 1) == 0xBB
        && JsonTokens.at(json, 2) == 0xBF;
  }
}
