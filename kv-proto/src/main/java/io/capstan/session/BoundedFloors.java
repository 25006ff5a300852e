package io.capstan.session;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A bounded map from keys to floors (the highest versions seen). When full, it evicts the lowest
 * floors and remembers the highest evicted one as {@link #forgotten}. Immutable.
 *
 * <p>Invariant: every listed floor is above {@code forgotten}, which is an upper bound for all
 * unlisted keys. Floors can be raised and merged in any order, because the result lists exactly the
 * floors above the highest one that any order would have evicted. This makes {@link #merge}
 * commutative, associative and idempotent. No floor is lost: each is either listed or covered by
 * {@code forgotten}.
 *
 * <p>Never list a floor at or below {@code forgotten}, because the same key may have been evicted
 * with a higher floor.
 */
final class BoundedFloors<K extends Comparable<K>, F extends Comparable<F>> {
  private final int limit;

  /** Sorted by key, and never modified. Always an ArrayList, so that its calls are inlined. */
  private final List<Map.Entry<K, F>> floors;

  private final @Nullable F forgotten;

  /** The highest listed or evicted floor, or null. Cached because every client write needs it. */
  private final @Nullable F highest;

  private BoundedFloors(int limit, List<Map.Entry<K, F>> floors, @Nullable F forgotten) {
    this(limit, floors, forgotten, highestOf(floors, forgotten));
  }

  private BoundedFloors(
      int limit, List<Map.Entry<K, F>> floors, @Nullable F forgotten, @Nullable F highest) {
    this.limit = limit;
    this.floors = floors;
    this.forgotten = forgotten;
    this.highest = highest;
  }

  private static <K, F extends Comparable<F>> @Nullable F highestOf(
      List<Map.Entry<K, F>> floors, @Nullable F atLeast) {
    F highest = atLeast;
    for (Map.Entry<K, F> each : floors) {
      highest = higherOrNull(highest, each.getValue());
    }
    return highest;
  }

  static <K extends Comparable<K>, F extends Comparable<F>> BoundedFloors<K, F> none(int limit) {
    return new BoundedFloors<K, F>(limit, new ArrayList<>(0), null);
  }

  /**
   * Creates a map from its highest evicted floor and a list sorted by key, which it does not copy.
   *
   * @throws IllegalArgumentException if the floors violate the invariant or exceed the limit
   */
  static <K extends Comparable<K>, F extends Comparable<F>> BoundedFloors<K, F> of(
      int limit, List<Map.Entry<K, F>> listed, @Nullable F forgotten) {
    if (listed.size() > limit) {
      throw new IllegalArgumentException(listed.size() + " floors, limit " + limit);
    }
    for (Map.Entry<K, F> entry : listed) {
      if (forgotten != null && entry.getValue().compareTo(forgotten) <= 0) {
        throw new IllegalArgumentException("floor " + entry + " is not above " + forgotten);
      }
    }
    return new BoundedFloors<>(limit, listed, forgotten);
  }

  private static <K extends Comparable<K>, F> List<Map.Entry<K, F>> byKey(Map<K, F> floors) {
    List<Map.Entry<K, F>> sorted = new ArrayList<>(floors.size());
    floors.forEach((key, floor) -> sorted.add(Map.entry(key, floor)));
    sorted.sort(Map.Entry.comparingByKey());
    return sorted;
  }

  /** Returns the index of a key, with the conventions of {@link Collections#binarySearch}. */
  private static <K extends Comparable<K>, F> int find(List<Map.Entry<K, F>> floors, K key) {
    int low = 0;
    int high = floors.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = floors.get(middle).getKey().compareTo(key);
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  /** Returns the floor of a key, or null if the key is not listed. */
  @Nullable F get(K key) {
    int at = find(floors, key);
    return at < 0 ? null : floors.get(at).getValue();
  }

  /** Returns the highest evicted floor, an upper bound for every unlisted key. */
  Optional<F> forgotten() {
    return Optional.ofNullable(forgotten);
  }

  /** Returns the highest listed or evicted floor. */
  Optional<F> highest() {
    return Optional.ofNullable(highest);
  }

  /** Returns the listed floors in key order. */
  Iterable<Map.Entry<K, F>> listed() {
    return floors;
  }

  int size() {
    return floors.size();
  }

  boolean isEmpty() {
    return floors.isEmpty() && forgotten == null;
  }

  /** Returns a map in which the key's floor is at least {@code floor}. */
  BoundedFloors<K, F> raise(K key, F floor) {
    if (isEmpty()) {
      return new BoundedFloors<>(limit, listOf(Map.entry(key, floor)), null, floor);
    }
    return merge(listOf(Map.entry(key, floor)), null);
  }

  private static <T> List<T> listOf(T element) {
    List<T> list = new ArrayList<>(1);
    list.add(element);
    return list;
  }

  /** Returns a map in which each given key's floor is at least the given one. */
  BoundedFloors<K, F> raiseAll(Map<K, F> more) {
    return more.isEmpty() ? this : merge(byKey(more), null);
  }

  /** Returns a map in which {@link #forgotten} is at least {@code floor}. */
  BoundedFloors<K, F> forgetThrough(F floor) {
    return merge(new ArrayList<>(0), floor);
  }

  /** Returns the per-key maximum of both maps. */
  BoundedFloors<K, F> merge(BoundedFloors<K, F> other) {
    return other.isEmpty() ? this : merge(other.floors, other.forgotten);
  }

  private BoundedFloors<K, F> merge(List<Map.Entry<K, F>> more, @Nullable F alsoForgotten) {
    boolean forgetsMore = alsoForgotten != null && !isForgotten(alsoForgotten);
    List<Map.Entry<K, F>> merged = forgetsMore ? new ArrayList<>(floors) : null;
    for (Map.Entry<K, F> each : more) {
      if (!covers(each.getKey(), each.getValue())) {
        merged = merged == null ? new ArrayList<>(floors) : merged;
        put(merged, each);
      }
    }
    if (merged == null) {
      return this;
    }
    F cut = forgetsMore ? alsoForgotten : null;
    if (merged.size() > limit) {
      cut = higherOrNull(cut, highestToForget(merged));
    }
    if (cut != null) {
      F threshold = cut;
      merged.removeIf(each -> each.getValue().compareTo(threshold) <= 0);
    }
    F highestNow = highestOf(more, higherOrNull(highest, cut));
    return new BoundedFloors<>(limit, merged, higherOrNull(forgotten, cut), highestNow);
  }

  private void put(List<Map.Entry<K, F>> into, Map.Entry<K, F> floor) {
    int at = find(into, floor.getKey());
    if (at < 0) {
      into.add(-at - 1, floor);
    } else {
      into.set(at, floor);
    }
  }

  /** Returns a map with only the given key's floor and the highest evicted floor. */
  BoundedFloors<K, F> only(K key) {
    int at = find(floors, key);
    return new BoundedFloors<>(
        limit, at < 0 ? new ArrayList<>(0) : listOf(floors.get(at)), forgotten);
  }

  /** Returns a map with only the floors of some keys, and the highest evicted floor. */
  BoundedFloors<K, F> filter(Predicate<K> wanted) {
    List<Map.Entry<K, F>> kept = new ArrayList<>(floors);
    return kept.removeIf(each -> !wanted.test(each.getKey()))
        ? new BoundedFloors<>(limit, kept, forgotten)
        : this;
  }

  /**
   * Returns a map without the floors that {@code other} lists with an equal or higher value. The
   * caller must track the removed floors in another way. Merging with an older copy restores them.
   */
  BoundedFloors<K, F> without(BoundedFloors<K, F> other) {
    List<Map.Entry<K, F>> left = new ArrayList<>(floors);
    for (Map.Entry<K, F> reached : other.floors) {
      int at = find(left, reached.getKey());
      if (at >= 0 && reached.getValue().compareTo(left.get(at).getValue()) >= 0) {
        left.remove(at);
      }
    }
    return left.size() == floors.size() ? this : new BoundedFloors<>(limit, left, forgotten);
  }

  private boolean covers(K key, F floor) {
    F listed = get(key);
    return (listed != null && listed.compareTo(floor) >= 0) || isForgotten(floor);
  }

  private boolean isForgotten(F floor) {
    return forgotten != null && floor.compareTo(forgotten) <= 0;
  }

  /** Returns the lowest floor that has at most {@link #limit} floors above it. */
  private F highestToForget(List<Map.Entry<K, F>> wanted) {
    List<Map.Entry<K, F>> lowestFirst = new ArrayList<>(wanted);
    lowestFirst.sort(Map.Entry.comparingByValue());
    return lowestFirst.get(wanted.size() - limit - 1).getValue();
  }

  static <F extends Comparable<F>> F higher(F a, F b) {
    return a.compareTo(b) >= 0 ? a : b;
  }

  private static <F extends Comparable<F>> @Nullable F higherOrNull(@Nullable F a, @Nullable F b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return higher(a, b);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof BoundedFloors<?, ?> that
        && floors.equals(that.floors)
        && forgotten().equals(that.forgotten());
  }

  @Override
  public int hashCode() {
    return 31 * floors.hashCode() + forgotten().hashCode();
  }

  @Override
  public String toString() {
    return floors + (forgotten == null ? "" : " forgotten " + forgotten);
  }
}
