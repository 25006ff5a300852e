package io.capstan.client.session;

import io.capstan.session.UnsettledFloors;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The part of {@link UnsettledRows} for one keyspace, by key hash. Not thread-safe. */
final class KeyspaceFloors {
  private final Map<Long, Seen> byKey = new HashMap<>();
  private final NavigableSet<Seen> byAge = new TreeSet<>();
  private @Nullable Stamp evicted;

  /** The highest floor ever held, even if it was removed since. */
  private @Nullable Stamp highest;

  /** A key's floor, ordered by age. */
  private record Seen(long key, Stamp stamp) implements Comparable<Seen> {
    @Override
    public int compareTo(Seen other) {
      int order = stamp.compareTo(other.stamp);
      return order != 0 ? order : Long.compare(key, other.key);
    }
  }

  int size() {
    return byKey.size();
  }

  /** Raises the floor of a key. */
  void add(long key, Stamp stamp) {
    Seen held = byKey.get(key);
    if (held != null && held.stamp().compareTo(stamp) >= 0) {
      return;
    }
    if (held != null) {
      byAge.remove(held);
    }
    Seen seen = new Seen(key, stamp);
    byKey.put(key, seen);
    byAge.add(seen);
    highest = later(highest, stamp);
  }

  /** Returns true if the floor of every key, listed or not, is at least the stamp. */
  boolean covers(Stamp stamp) {
    return evicted != null
        && evicted.compareTo(stamp) >= 0
        && (byAge.isEmpty() || byAge.first().stamp().compareTo(stamp) >= 0);
  }

  /** Returns {@code stamp} if it is above every floor ever held, or else the next stamp that is. */
  Stamp aboveAll(Stamp stamp) {
    Stamp held = highest;
    if (held == null || stamp.compareTo(held) > 0) {
      return stamp;
    }
    return held.sequence() == Long.MAX_VALUE
        ? new Stamp(new HybridTime(held.time().value() + 1), 0, 0, 0)
        : new Stamp(held.time(), held.writerHigh(), held.writerLow(), held.sequence() + 1);
  }

  Optional<Stamp> get(long key) {
    return Optional.ofNullable(byKey.get(key)).map(Seen::stamp);
  }

  /** Forgets a key, unless it was seen with a later stamp. */
  void removeThrough(long key, Stamp stamp) {
    Seen seen = byKey.get(key);
    if (seen != null && seen.stamp().compareTo(stamp) <= 0) {
      byKey.remove(key);
      byAge.remove(seen);
    }
  }

  void evictOldest() {
    Seen oldest = byAge.first();
    removeThrough(oldest.key(), oldest.stamp());
    raiseEvicted(oldest.stamp());
  }

  /** Raises the floor of all unlisted keys. */
  void raiseEvicted(Stamp stamp) {
    evicted = later(evicted, stamp);
    highest = later(highest, stamp);
  }

  /** Returns the floors of the given keys. */
  UnsettledFloors of(List<Long> keys) {
    Map<Long, Stamp> exact = new HashMap<>();
    keys.forEach(key -> get(key).ifPresent(stamp -> exact.put(key, stamp)));
    return new UnsettledFloors(exact, Optional.ofNullable(evicted));
  }

  /** Returns the {@code count} floors with the latest stamps. */
  UnsettledFloors latest(int count) {
    return of(byAge.descendingSet().stream().limit(count).map(Seen::key).toList());
  }

  static Stamp later(@Nullable Stamp held, Stamp stamp) {
    return held != null && held.compareTo(stamp) >= 0 ? held : stamp;
  }
}
