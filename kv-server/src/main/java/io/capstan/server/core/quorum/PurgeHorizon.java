package io.capstan.server.core.quorum;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The tombstone GC cutoff of each slice of one keyspace (tombstones.md Q4). Immutable.
 *
 * @param allMillis the cutoff that every slice has reached
 * @param ahead the cutoffs that are later than {@code allMillis}, by slice
 */
public record PurgeHorizon(long allMillis, Map<Integer, Long> ahead) {
  public static final PurgeHorizon NONE = ofAll(0);

  public PurgeHorizon {
    Map<Integer, Long> later = new HashMap<>(ahead);
    later.values().removeIf(millis -> millis <= allMillis);
    ahead = Map.copyOf(later);
  }

  /** Returns the same cutoff for all slices. */
  public static PurgeHorizon ofAll(long millis) {
    return new PurgeHorizon(millis, Map.of());
  }

  /** Returns a cutoff for the given slices, or for all slices if none is given. */
  public static PurgeHorizon of(long millis, Collection<Integer> slices) {
    Map<Integer, Long> ahead = new HashMap<>();
    slices.forEach(slice -> ahead.put(slice, millis));
    return new PurgeHorizon(slices.isEmpty() ? millis : 0, ahead);
  }

  /** Returns the cutoff of a slice. */
  public long millis(int slice) {
    return ahead.getOrDefault(slice, allMillis);
  }

  /** Returns the latest cutoff of any slice. */
  public long latestMillis() {
    return ahead.values().stream().reduce(allMillis, Math::max);
  }

  /** Returns the later of the two cutoffs for each slice. */
  public PurgeHorizon max(PurgeHorizon other) {
    Map<Integer, Long> both = new HashMap<>(ahead);
    other.ahead.forEach((slice, millis) -> both.merge(slice, millis, Math::max));
    return new PurgeHorizon(Math.max(allMillis, other.allMillis), both);
  }

  /** Returns the slices that are ahead, grouped by cutoff. Both are in ascending order. */
  public SortedMap<Long, List<Integer>> aheadByMillis() {
    SortedMap<Long, List<Integer>> groups = new TreeMap<>();
    new TreeMap<>(ahead)
        .forEach((slice, millis) ->
            groups.computeIfAbsent(millis, unused -> new ArrayList<>()).add(slice));
    return groups;
  }
}
