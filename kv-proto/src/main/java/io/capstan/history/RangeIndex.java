package io.capstan.history;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A multimap from key ranges to values that finds the ranges containing a key. Each range is filed
 * under the prefix of its keys, so a search costs one hash lookup per distinct prefix length. Not
 * thread-safe.
 */
final class RangeIndex<V> {
  private final NavigableMap<Integer, Map<ByteString, Set<KeyRange>>> byLength = new TreeMap<>();
  private final Map<KeyRange, Set<V>> values = new HashMap<>();

  void add(KeyRange range, V value) {
    if (!values.containsKey(range)) {
      ByteString prefix = Selection.prefixOf(range);
      put(byLength.computeIfAbsent(prefix.size(), any -> new HashMap<>()), prefix, range);
    }
    put(values, range, value);
  }

  void remove(KeyRange range, V value) {
    if (removeLast(values, range, value)) {
      ByteString prefix = Selection.prefixOf(range);
      byLength.computeIfPresent(
          prefix.size(),
          (any, byPrefix) ->
              removeLast(byPrefix, prefix, range) && byPrefix.isEmpty() ? null : byPrefix);
    }
  }

  /** Returns the number of distinct ranges. */
  int ranges() {
    return values.size();
  }

  List<V> get(KeyRange range) {
    return List.copyOf(values.getOrDefault(range, Set.of()));
  }

  void forEachContaining(ByteString key, Consumer<KeyRange> action) {
    for (var ofLength : byLength.headMap(key.size(), true).entrySet()) {
      ByteString prefix = key.substring(0, ofLength.getKey());
      for (KeyRange range : ofLength.getValue().getOrDefault(prefix, Set.of())) {
        if (KeyRanges.contains(range, key)) {
          action.accept(range);
        }
      }
    }
  }

  private static <K, E> void put(Map<K, Set<E>> sets, K key, E element) {
    sets.computeIfAbsent(key, any -> new LinkedHashSet<>(2)).add(element);
  }

  /** Removes an element, and returns true if it was the last one of its key. */
  private static <K, E> boolean removeLast(Map<K, Set<E>> sets, K key, E element) {
    Set<E> set = sets.get(key);
    return set != null && set.remove(element) && set.isEmpty() && sets.remove(key) != null;
  }
}
