package io.capstan.jepsen.lab;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * A key with one writer, and what that writer knows of it: the latest value or deletion that was
 * acknowledged, and those since whose outcome is unknown. One of them must be there.
 *
 * <p>Thread safety: for one thread.
 */
final class KnownKey {
  /** What stands for no row. */
  static final String NONE = "no row";

  private static final int REMEMBERED = 40;

  private final String name;
  private final Set<String> possible = new LinkedHashSet<>(Set.of(NONE));
  private final Set<String> deleted = new LinkedHashSet<>();
  private final Deque<String> story = new ArrayDeque<>();

  KnownKey(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  /** A write was acknowledged: it holds, whatever became of those before. */
  void acknowledged(String value) {
    deleted.addAll(possible);
    possible.clear();
    possible.add(value);
  }

  /** A write may have happened, or may yet. */
  void unknown(String value) {
    possible.add(value);
  }

  /** Whether the key is certain to have no row. */
  boolean isDeleted() {
    return possible.equals(Set.of(NONE));
  }

  /** Remembers the latest things that happened to the key, for a person. */
  void tell(String event) {
    story.add(event);
    if (story.size() > REMEMBERED) {
      story.remove();
    }
  }

  /** What is wrong with what was read; empty: nothing. */
  Optional<String> fault(String read) {
    if (possible.contains(read)) {
      return Optional.empty();
    }
    String how = deleted.contains(read) && !read.equals(NONE) ? "is back" : "is there";
    return Optional.of("%s: '%s' %s instead of %s".formatted(name, read, how, possible));
  }

  /** The latest things that happened to it, a line each. */
  String story() {
    return name + "\n  " + String.join("\n  ", story) + "\n";
  }
}
