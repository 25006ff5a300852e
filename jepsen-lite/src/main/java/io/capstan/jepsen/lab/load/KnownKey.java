package io.capstan.jepsen.lab.load;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The model of a key with a single writer. A read must return the last acknowledged value or
 * delete, or a later write whose outcome is unknown. Not thread-safe.
 */
final class KnownKey {
  /** The value that represents an absent row. */
  static final String NONE = "no row";

  private static final int HISTORY_MAX = 40;

  private final String name;
  private final Set<String> possible = new LinkedHashSet<>(Set.of(NONE));
  private final Set<String> deleted = new LinkedHashSet<>();
  private final Deque<String> history = new ArrayDeque<>();

  KnownKey(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  /** Records an acknowledged write, which supersedes all earlier writes, whatever their outcome. */
  void recordAcknowledged(String value) {
    deleted.addAll(possible);
    possible.clear();
    possible.add(value);
  }

  /** Records a write with an unknown outcome, which may have taken effect or may still do so. */
  void recordUnknown(String value) {
    possible.add(value);
  }

  /** Returns true if the key is definitely absent. */
  boolean isDeleted() {
    return possible.equals(Set.of(NONE));
  }

  /** Appends an event to the key's bounded history, which is kept for diagnostics. */
  void logEvent(String event) {
    history.add(event);
    if (history.size() > HISTORY_MAX) {
      history.remove();
    }
  }

  /** Describes the anomaly if the value read is impossible. */
  Optional<String> anomaly(String read) {
    if (possible.contains(read)) {
      return Optional.empty();
    }
    String how = deleted.contains(read) && !read.equals(NONE) ? "reappeared" : "was read";
    return Optional.of("%s: '%s' %s instead of %s".formatted(name, read, how, possible));
  }

  /** Returns the key's recent events, one per line. */
  String history() {
    return name + "\n  " + String.join("\n  ", history) + "\n";
  }
}
