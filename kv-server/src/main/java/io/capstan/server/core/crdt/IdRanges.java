package io.capstan.server.core.crdt;

import io.capstan.log.v1.IdRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Operations on sorted lists of id ranges that neither overlap nor touch. */
final class IdRanges {
  private IdRanges() {}

  static IdRange of(long first, long last, long removedMillis) {
    return IdRange.newBuilder()
        .setFirst(first)
        .setLast(last)
        .setRemovedMillis(removedMillis)
        .build();
  }

  /** Sorts ranges and joins those that overlap or touch, keeping the later removal time. */
  static List<IdRange> union(Collection<IdRange> ranges) {
    List<IdRange> joined = new ArrayList<>();
    for (IdRange next :
        ranges.stream().sorted(Comparator.comparingLong(IdRange::getFirst)).toList()) {
      IdRange last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
      if (last == null
          || (next.getFirst() > last.getLast() && next.getFirst() - 1 != last.getLast())) {
        joined.add(next);
      } else {
        joined.set(
            joined.size() - 1,
            of(
                last.getFirst(),
                Math.max(last.getLast(), next.getLast()),
                Math.max(last.getRemovedMillis(), next.getRemovedMillis())));
      }
    }
    return joined;
  }

  static boolean contain(List<IdRange> ranges, long id) {
    int low = 0;
    int high = ranges.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      IdRange range = ranges.get(middle);
      if (id < range.getFirst()) {
        high = middle - 1;
      } else if (id > range.getLast()) {
        low = middle + 1;
      } else {
        return true;
      }
    }
    return false;
  }
}
