package io.capstan.history;

import io.capstan.v1.Change;
import io.capstan.v1.KeyRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** The readers that wait at one {@link Tail}, by keys, deadline and source. Not thread-safe. */
final class ParkedReaders {
  private final RangeIndex<PendingPage> byKeys = new RangeIndex<>();
  private final Map<ChangeSource, Set<PendingPage>> bySource = new LinkedHashMap<>();
  private final NavigableSet<PendingPage> byDeadline =
      new TreeSet<>((a, b) ->
          a.deadlineNanos == b.deadlineNanos
              ? Long.compare(a.arrival(), b.arrival())
              : Long.signum(a.deadlineNanos - b.deadlineNanos));

  void add(PendingPage reader) {
    byKeys.add(reader.selection.keys(), reader);
    bySource.computeIfAbsent(reader.source, any -> new LinkedHashSet<>(2)).add(reader);
    if (reader.isTimed()) {
      byDeadline.add(reader);
    }
  }

  void remove(PendingPage reader) {
    byKeys.remove(reader.selection.keys(), reader);
    bySource.computeIfPresent(
        reader.source,
        (any, readers) -> readers.remove(reader) && readers.isEmpty() ? null : readers);
    byDeadline.remove(reader);
  }

  boolean isEmpty() {
    return bySource.isEmpty();
  }

  /** Returns the number of distinct key ranges. */
  int ranges() {
    return byKeys.ranges();
  }

  /** Returns a view of the distinct sources. */
  Set<ChangeSource> sources() {
    return bySource.keySet();
  }

  List<PendingPage> all() {
    return bySource.values().stream().flatMap(Set::stream).toList();
  }

  List<PendingPage> of(ChangeSource source) {
    return List.copyOf(bySource.getOrDefault(source, Set.of()));
  }

  List<PendingPage> timed() {
    return List.copyOf(byDeadline);
  }

  List<PendingPage> due(long nowNanos) {
    return byDeadline.stream().takeWhile(reader -> reader.isDue(nowNanos)).toList();
  }

  /** Passes each affected reader and the changes of its keys to an action, which may remove it. */
  void forEachAffected(List<Change> changes, BiConsumer<PendingPage, List<Change>> action) {
    Map<KeyRange, List<Change>> affected = new LinkedHashMap<>();
    for (Change change : changes) {
      byKeys.forEachContaining(
          change.getKey(),
          range -> affected.computeIfAbsent(range, any -> new ArrayList<>()).add(change));
    }
    affected.forEach((range, own) -> byKeys.get(range).forEach(each -> action.accept(each, own)));
  }
}
