package io.capstan.jepsen.checker.version;

import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An index of each key's writes and of those that each read may have seen. Keys start absent. */
final class Versions {
  /** The event index of the initial state. */
  static final int BEFORE_ALL = -1;

  /**
   * The range of writes that a read may have observed.
   *
   * @param since the start index of the oldest candidate write
   * @param by the event index by which all candidates were certainly visible to all readers, or
   *     {@link Operation#NEVER}
   */
  record Seen(int since, int by) {
    /** Returns true if every candidate is certainly older than a write with this start index. */
    boolean olderThan(int writeStart) {
      return by < writeStart;
    }
  }

  private record Key(String key, @Nullable String value) {}

  private final List<Access> accesses;
  private final Map<Key, List<Access>> writes = new HashMap<>();

  /** Keyed by the start index of a write. */
  private final Map<Integer, Integer> visibleBy = new HashMap<>();

  /** Keyed by the start index of a read. */
  private final Map<Integer, Seen> seen = new HashMap<>();

  Versions(List<Access> accesses) {
    this(accesses, true);
  }

  /**
   * Indexes the accesses.
   *
   * @param visibleOnceRead whether a write counts as visible to all once a read has returned it,
   *     rather than only once it is acknowledged
   */
  Versions(List<Access> accesses, boolean visibleOnceRead) {
    this.accesses = List.copyOf(accesses);
    for (Access access : accesses) {
      if (access.write()) {
        writes
            .computeIfAbsent(new Key(access.key(), access.value()), added -> new ArrayList<>())
            .add(access);
        visibleBy.put(access.start(), access.finish());
      }
    }
    List<Access> reads = accesses.stream().filter(access -> !access.write()).toList();
    if (visibleOnceRead) {
      reads.forEach(this::recordVisibility);
    }
    reads.forEach(this::recordCandidates);
  }

  List<Access> accesses() {
    return accesses;
  }

  /**
   * Returns the writes that a read may have observed, or null if no write of its value started
   * before the read completed.
   */
  @Nullable Seen seen(Access read) {
    return seen.get(read.start());
  }

  /** Returns the event index by which all readers must see a write, or {@link Operation#NEVER}. */
  int visibleBy(Access write) {
    return visibleBy.getOrDefault(write.start(), Operation.NEVER);
  }

  /** Returns the only write that a read can have observed, or null if there are several or none. */
  @Nullable Access source(Access read) {
    List<Access> candidates = candidates(read);
    return candidates.size() == 1 && read.value() != null ? candidates.get(0) : null;
  }

  private List<Access> candidates(Access read) {
    return writes.getOrDefault(new Key(read.key(), read.value()), List.of()).stream()
        .filter(write -> write.start() < read.finish())
        .toList();
  }

  private void recordVisibility(Access read) {
    Access source = source(read);
    if (source != null) {
      visibleBy.merge(source.start(), read.finish(), Math::min);
    }
  }

  private void recordCandidates(Access read) {
    List<Access> candidates = candidates(read);
    if (read.value() == null) {
      int by = candidates.stream().mapToInt(this::visibleBy).max().orElse(BEFORE_ALL);
      seen.put(read.start(), new Seen(BEFORE_ALL, by));
    } else if (!candidates.isEmpty()) {
      int since = candidates.stream().mapToInt(Access::start).min().orElseThrow();
      int by = candidates.stream().mapToInt(this::visibleBy).max().orElseThrow();
      seen.put(read.start(), new Seen(since, by));
    }
  }
}
