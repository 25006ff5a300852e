package io.capstan.backup;

import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.CheckpointOwnership;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The check that all STRONG checkpoints of a backup belong to one shard layout. Not thread-safe.
 *
 * <p>Covering each slice once is not enough. If slices migrate between two checkpoints, an atomic
 * batch can be partly in the later one and missing from the earlier one. Therefore each shard must
 * serve exactly its slices in the layout, and must have acquired them before the first checkpoint.
 */
final class LayoutCheck {
  private final ShardLayout layout;
  private long settledMigration = -1;

  /** Thrown if slices have migrated, so that all shards need new checkpoints. */
  static final class LayoutChangedException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  LayoutCheck(ShardLayout layout) {
    this.layout = layout;
  }

  /** Returns true if the next checkpoint is consistent with the layout and the earlier ones. */
  boolean admits(List<Integer> shards, List<CheckpointOwnership> ownership, long settled) {
    if (settledMigration < 0) {
      settledMigration = settled;
    }
    Map<Integer, SliceRange> served = new HashMap<>();
    shards.forEach(shard -> served.put(shard, layout.initialSlices(shard)));
    ownership.forEach(each -> served.put(each.getShard(), each.getServed()));
    // Format 1 cannot exclude the rows that a migration has staged.
    return (layout.hasChanged() || ownership.isEmpty())
        && slices(layout).entrySet().containsAll(served.entrySet())
        && ownership.stream().allMatch(each -> each.getAcquired() <= settledMigration);
  }

  /** Returns true if a later layout assigns any slice to another shard. */
  boolean isOutdatedBy(ShardLayout later) {
    return !slices(layout).equals(slices(later));
  }

  private static Map<Integer, SliceRange> slices(ShardLayout layout) {
    return layout.shards().stream()
        .filter(layout::isServing)
        .collect(Collectors.toMap(Shard::getId, SliceRanges::of));
  }
}
