package io.capstan.jepsen.checker.linear;

import java.util.Arrays;
import java.util.List;

/** A search's backtracking stack, with a state and its untried calls per level. Not thread-safe. */
final class Choices {
  private final int[] finishOf;

  // Indexed by level.
  private final int[] states;
  private final int[] takenBefore;
  private final int[] from;
  private final int[] cursor;
  private int depth;

  // The candidate calls of all levels, concatenated.
  private int[] calls = new int[64];
  private int size;

  // Indexed by step: the stamp of the level that last offered it, and its index in calls.
  private final long[] offeredAt;
  private final int[] indexOfStep;
  private long stamp;

  Choices(List<? extends Call<?>> calls, int steps) {
    finishOf = calls.stream().mapToInt(Call::finish).toArray();
    states = new int[calls.size() + 1];
    takenBefore = new int[calls.size() + 1];
    from = new int[calls.size() + 1];
    cursor = new int[calls.size() + 1];
    offeredAt = new long[steps];
    indexOfStep = new int[steps];
  }

  void open(int state, int taken) {
    states[depth] = state;
    takenBefore[depth] = taken;
    from[depth] = size;
    cursor[depth] = size;
    depth++;
    stamp++;
  }

  /** Adds a candidate to this level. Of calls with the same step, keeps the first to complete. */
  void offer(int call, int step) {
    if (offeredAt[step] == stamp) {
      boolean sooner = finishOf[call] < finishOf[calls[indexOfStep[step]]];
      calls[indexOfStep[step]] = sooner ? call : calls[indexOfStep[step]];
      return;
    }
    if (size == calls.length) {
      calls = Arrays.copyOf(calls, size * 2);
    }
    offeredAt[step] = stamp;
    indexOfStep[step] = size;
    calls[size++] = call;
  }

  /** Sorts the current level's candidates by completion, earliest first. */
  void sort() {
    for (int i = from[depth - 1] + 1; i < size; i++) {
      int call = calls[i];
      int j = i;
      for (; j > from[depth - 1] && finishOf[calls[j - 1]] > finishOf[call]; j--) {
        calls[j] = calls[j - 1];
      }
      calls[j] = call;
    }
  }

  /** Returns the current level's next candidate, or -1 if all were tried. */
  int next() {
    return cursor[depth - 1] < size ? calls[cursor[depth - 1]++] : -1;
  }

  int state() {
    return states[depth - 1];
  }

  /** Pops the current level and returns the number of calls that were linearized before it. */
  int close() {
    depth--;
    size = from[depth];
    return takenBefore[depth];
  }

  boolean isEmpty() {
    return depth == 0;
  }
}
