package io.capstan.jepsen.checker.linear;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A doubly linked list of invocations and completions in real-time order, from which calls are
 * removed and then restored in reverse order (Lowe 2017, section 3). Calls are numbered in
 * invocation order. Not thread-safe.
 */
final class Timeline {
  private static final int NONE = -1;

  private final int[] callOf;
  private final int[] invocation;
  private final int[] end;
  private final int[] next;
  private final int[] previous;
  private final int head;

  /** Creates the timeline of calls that are sorted in invocation order. */
  Timeline(List<? extends Call<?>> calls) {
    int count = calls.size();
    int[][] events = events(calls);
    head = events.length;
    callOf = new int[events.length];
    invocation = new int[count];
    end = new int[count];
    next = new int[head + 1];
    previous = new int[head + 1];
    for (int node = 0; node < events.length; node++) {
      boolean begins = events[node][2] == 0;
      callOf[node] = begins ? events[node][1] : ~events[node][1];
      (begins ? invocation : end)[events[node][1]] = node;
    }
    for (int call = 0; call < count; call++) {
      end[call] = calls.get(call).required() ? end[call] : NONE;
    }
    for (int node = 0; node <= head; node++) {
      next[node] = node == head ? 0 : node + 1;
      previous[node] = node == 0 ? head : node - 1;
    }
  }

  /** Returns sorted rows of (event index, call, 0 for an invocation or 1 for a completion). */
  private static int[][] events(List<? extends Call<?>> calls) {
    ArrayList<int[]> events = new ArrayList<>();
    for (int i = 0; i < calls.size(); i++) {
      events.add(new int[] {calls.get(i).start(), i, 0});
      if (calls.get(i).required()) {
        events.add(new int[] {calls.get(i).finish(), i, 1});
      }
    }
    events.sort(Comparator.comparingInt(event -> event[0]));
    return events.toArray(new int[0][]);
  }

  /** Returns the first node, or the sentinel head if the list is empty. */
  int first() {
    return next[head];
  }

  int after(int node) {
    return next[node];
  }

  /** Returns true if the node is an invocation rather than a completion. */
  boolean isInvocation(int node) {
    return callOf[node] >= 0;
  }

  int call(int node) {
    return callOf[node] >= 0 ? callOf[node] : ~callOf[node];
  }

  void takeOut(int call) {
    unlink(invocation[call]);
    if (end[call] != NONE) {
      unlink(end[call]);
    }
  }

  /** Reverts the most recent {@link #takeOut} that has not been reverted yet. */
  void putBack(int call) {
    if (end[call] != NONE) {
      link(end[call]);
    }
    link(invocation[call]);
  }

  private void unlink(int node) {
    next[previous[node]] = next[node];
    previous[next[node]] = previous[node];
  }

  private void link(int node) {
    next[previous[node]] = node;
    previous[next[node]] = node;
  }
}
