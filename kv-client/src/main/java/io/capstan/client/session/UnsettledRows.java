package io.capstan.client.session;

import io.capstan.session.KeyId;
import io.capstan.version.Stamp;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The stamps of rows that a session has seen and that may not be on a majority of their replicas
 * (protocols.md Q7). They stay in this process, so there can be many more than fit in a token.
 * Callers must synchronize on the instance.
 */
final class UnsettledRows {
  static final int ROWS_MAX = 8_192;

  /** The minimum eviction batch: adding one row to a full token costs as much as adding 100. */
  static final int EXCESS_MIN = 128;

  private static final Comparator<Seen> OLDEST_FIRST =
      Comparator.comparing(Seen::stamp).thenComparing(Seen::key);

  private final Map<KeyId, Seen> byKey = new HashMap<>();
  private final NavigableSet<Seen> byAge = new TreeSet<>(OLDEST_FIRST);

  private record Seen(KeyId key, Stamp stamp) {}

  /** Raises the floor of a key. */
  void add(KeyId key, Stamp stamp) {
    removeThrough(key, stamp);
    Seen seen = new Seen(key, stamp);
    if (byKey.putIfAbsent(key, seen) == null) {
      byAge.add(seen);
    }
  }

  /** Forgets a key, unless it was seen with a later stamp. */
  void removeThrough(KeyId key, Stamp stamp) {
    Seen seen = byKey.get(key);
    if (seen != null && seen.stamp().compareTo(stamp) <= 0) {
      byKey.remove(key);
      byAge.remove(seen);
    }
  }

  /** Removes and returns the oldest rows beyond {@link #ROWS_MAX}, once there are enough. */
  Map<KeyId, Stamp> takeExcess() {
    if (byAge.size() < ROWS_MAX + EXCESS_MIN) {
      return Map.of();
    }
    Map<KeyId, Stamp> excess = new HashMap<>();
    while (byAge.size() > ROWS_MAX) {
      Seen oldest = byAge.first();
      removeThrough(oldest.key(), oldest.stamp());
      excess.put(oldest.key(), oldest.stamp());
    }
    return excess;
  }

  /** Returns the floor of each given key that has one. */
  Map<KeyId, Stamp> of(List<KeyId> keys) {
    Map<KeyId, Stamp> floors = new HashMap<>();
    for (KeyId key : keys) {
      Seen seen = byKey.get(key);
      if (seen != null) {
        floors.put(key, seen.stamp());
      }
    }
    return floors;
  }

  /** Returns the {@code count} floors with the latest stamps. */
  Map<KeyId, Stamp> latest(int count) {
    return of(byAge.descendingSet().stream().limit(count).map(Seen::key).toList());
  }
}
