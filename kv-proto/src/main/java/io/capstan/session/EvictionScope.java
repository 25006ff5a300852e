package io.capstan.session;

import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The keyspaces whose per-key stamps a full session token has evicted. The token keeps only the
 * highest evicted stamp, as an upper bound for all keys that it does not list. A scope limits that
 * bound to these keyspaces; an empty scope leaves it in force for every keyspace.
 *
 * <p>The scope is encoded in the token's map from Raft group (lineage) to log index. Each keyspace
 * is one entry, with a reserved lineage and an index that no log reaches. Releases 1 and 2 treat
 * such an entry as an ordinary Raft group that no request reads from.
 *
 * @param times the time of the latest evicted stamp, by keyspace incarnation. Zero means that only
 *     settled rows were evicted. The entry for {@link SessionToken#ALL_KEYSPACES} applies to every
 *     keyspace
 */
record EvictionScope(Map<Integer, HybridTime> times) {
  static final EvictionScope NONE = new EvictionScope(Map.of());

  /** The upper half of a reserved lineage: "evic" in ASCII. */
  private static final long LINEAGE_TAG = 0x65766963L;

  /** The bit that makes a time an unreachable log index. */
  static final long INDEX_TAG = 1L << 62;

  EvictionScope {
    times = Map.copyOf(times);
  }

  /** Returns true if a group entry belongs to a scope. */
  static boolean isEntry(long lineage, long index) {
    return lineage >>> Integer.SIZE == LINEAGE_TAG
        && index >= INDEX_TAG
        && index < SessionToken.IS_INCARNATION;
  }

  /** Decodes the scope from the group entries for which {@link #isEntry} is true. */
  static EvictionScope fromGroups(Iterable<Map.Entry<Long, Long>> groups) {
    Map<Integer, HybridTime> times = new TreeMap<>();
    for (Map.Entry<Long, Long> group : groups) {
      if (isEntry(group.getKey(), group.getValue())) {
        times.put(group.getKey().intValue(), new HybridTime(group.getValue() - INDEX_TAG));
      }
    }
    return new EvictionScope(times);
  }

  Map<Long, Long> toGroups() {
    if (times.isEmpty()) {
      return Map.of();
    }
    Map<Long, Long> groups = new TreeMap<>();
    times.forEach((keyspace, time) ->
        groups.put(
            (LINEAGE_TAG << Integer.SIZE) | Integer.toUnsignedLong(keyspace),
            INDEX_TAG + time.value()));
    return Collections.unmodifiableMap(groups);
  }

  /** Returns true if this scope can be encoded beside the groups, with one slot to spare. */
  boolean fitsBeside(BoundedFloors<Long, Long> groups) {
    return groups.size() + times.size() < SessionToken.GROUPS_MAX
        && groups.forgotten().orElse(0L) < INDEX_TAG
        && toGroups().entrySet().stream()
            .allMatch(each ->
                isEntry(each.getKey(), each.getValue()) && groups.get(each.getKey()) == null);
  }

  /**
   * Returns an upper bound on the stamps evicted from one keyspace, or empty if this scope records
   * none. The bound never exceeds {@code evicted}, the highest stamp that the token has evicted.
   */
  Optional<Stamp> bound(int keyspaceIncarnation, Stamp evicted) {
    HybridTime time = times.getOrDefault(keyspaceIncarnation, HybridTime.ZERO);
    if (time.equals(HybridTime.ZERO)) {
      return Optional.empty();
    }
    Stamp lastOfTime = new Stamp(time, -1, -1, Long.MAX_VALUE);
    return Optional.of(lastOfTime.compareTo(evicted) < 0 ? lastOfTime : evicted);
  }
}
