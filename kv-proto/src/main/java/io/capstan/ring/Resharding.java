package io.capstan.ring;

import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The migrations that divide the slices into a given number of near-equal shards.
 *
 * <p>Existing shards are matched to the new ranges so that as many slices as possible stay in
 * place. Initial shards are matched first, because they remain even without slices. A range without
 * a match goes to an emptied shard if there is one, and otherwise to a new shard. No slice migrates
 * twice.
 *
 * @param owners the id of the shard that holds each range afterward, in slice order
 * @param migrations the migrations, in an order that keeps every shard's slices contiguous
 */
public record Resharding(List<Integer> owners, List<Migration> migrations) {
  /** Returns the default number of shards, which gives each node one to lead. */
  public static int defaultShards(int nodes) {
    return Math.min(nodes, ShardLayout.SHARDS_MAX);
  }

  /**
   * Plans the migrations. There are none if the layout has {@code count} near-equal shards already.
   *
   * @param nextShard the lowest unused shard id; new shards are numbered from it in slice order
   */
  public static Resharding to(int count, ShardLayout layout, int nextShard) {
    List<Shard> now =
        layout.shards().stream()
            .filter(shard -> shard.getSlices() > 0)
            .sorted(Comparator.comparingInt(Shard::getFirstSlice))
            .toList();
    var sizes = now.stream().mapToInt(Shard::getSlices).summaryStatistics();
    if (now.size() == count && sizes.getMax() - sizes.getMin() <= 1) {
      return new Resharding(now.stream().map(Shard::getId).toList(), List.of());
    }
    List<SliceRange> ranges = IntStream.range(0, count).mapToObj(i -> range(i, count)).toList();
    Map<Integer, Integer> matches = match(layout, now, ranges);
    List<Integer> owners = owners(layout, ranges, matches, nextShard);
    List<Migration> pending = differences(now, ranges, owners);
    // Migrations to matched shards go first, because they empty the shards that are reused.
    pending.sort(Comparator.comparing(each -> !matches.containsValue(each.getTarget())));
    return new Resharding(owners, inOrder(now, pending));
  }

  /** Returns the number of slices that change their shard. */
  public int migratedSlices() {
    return migrations.stream().mapToInt(each -> each.getSlices().getCount()).sum();
  }

  /**
   * Picks one of the shards without slices to hold a range. It prefers the range's initial shard,
   * for which requests from releases 1 and 2 need no relay.
   */
  public static Optional<Integer> reuse(ShardLayout layout, List<Integer> empty, SliceRange range) {
    return empty.stream()
        .min(
            Comparator.<Integer>comparingInt(id -> -overlap(layout.initialSlices(id), range))
                .thenComparingInt(id -> id));
  }

  public static Migration migration(int source, int target, SliceRange slices) {
    return Migration.newBuilder().setSource(source).setTarget(target).setSlices(slices).build();
  }

  private static SliceRange range(int position, int count) {
    int first = Shards.firstSlice(position, count);
    return SliceRanges.between(first, first + Shards.sliceCount(position, count));
  }

  /** Returns shard ids by range position: a maximum-weight matching, by dynamic programming. */
  private static Map<Integer, Integer> match(
      ShardLayout layout, List<Shard> now, List<SliceRange> ranges) {
    int[][] best = new int[now.size() + 1][ranges.size() + 1];
    for (int s = 1; s <= now.size(); s++) {
      for (int r = 1; r <= ranges.size(); r++) {
        int matched = best[s - 1][r - 1] + weight(layout, now.get(s - 1), ranges.get(r - 1));
        best[s][r] = Math.max(matched, Math.max(best[s - 1][r], best[s][r - 1]));
      }
    }
    Map<Integer, Integer> matches = new HashMap<>();
    for (int s = now.size(), r = ranges.size(); s > 0 && r > 0; ) {
      if (best[s][r] == best[s][r - 1]) {
        r--;
      } else if (best[s][r] == best[s - 1][r]) {
        s--;
      } else {
        matches.put(--r, now.get(--s).getId());
      }
    }
    return matches;
  }

  private static int weight(ShardLayout layout, Shard shard, SliceRange range) {
    int kept = overlap(SliceRanges.of(shard), range);
    return kept > 0 && layout.isInitial(shard.getId()) ? Token.SLICES + kept : kept;
  }

  private static int overlap(SliceRange a, SliceRange b) {
    return SliceRanges.intersection(a, b).getCount();
  }

  private static List<Integer> owners(
      ShardLayout layout, List<SliceRange> ranges, Map<Integer, Integer> matches, int nextShard) {
    List<Integer> empty = new ArrayList<>(layout.shards().stream().map(Shard::getId).toList());
    empty.removeAll(matches.values());
    List<Integer> owners = new ArrayList<>();
    int unused = nextShard;
    for (SliceRange range : ranges) {
      Integer owner = matches.get(owners.size());
      if (owner == null) {
        owner = reuse(layout, empty, range).orElse(unused);
        unused += empty.remove(/* element */ owner) ? 0 : 1;
      }
      owners.add(owner);
    }
    return List.copyOf(owners);
  }

  private static List<Migration> differences(
      List<Shard> now, List<SliceRange> ranges, List<Integer> owners) {
    List<Migration> migrations = new ArrayList<>();
    for (Shard source : now) {
      for (int i = 0; i < ranges.size(); i++) {
        SliceRange slices = SliceRanges.intersection(SliceRanges.of(source), ranges.get(i));
        if (slices.getCount() > 0 && source.getId() != owners.get(i)) {
          migrations.add(migration(source.getId(), owners.get(i), slices));
        }
      }
    }
    return migrations;
  }

  /**
   * Repeatedly takes the first migration that is possible. One always is: a target grows outward
   * from the slices that it has, and a source shrinks inward.
   */
  private static List<Migration> inOrder(List<Shard> now, List<Migration> pending) {
    Map<Integer, SliceRange> held = new HashMap<>();
    now.forEach(shard -> held.put(shard.getId(), SliceRanges.of(shard)));
    IntFunction<SliceRange> slicesOf = id -> held.getOrDefault(id, SliceRanges.NONE);
    List<Migration> ordered = new ArrayList<>();
    while (!pending.isEmpty()) {
      Migration next =
          pending.stream()
              .filter(
                  each -> SliceRanges.canRemove(slicesOf.apply(each.getSource()), each.getSlices()))
              .filter(
                  each -> SliceRanges.canAdd(slicesOf.apply(each.getTarget()), each.getSlices()))
              .findFirst()
              .orElseThrow();
      held.merge(next.getSource(), next.getSlices(), SliceRanges::remove);
      held.merge(next.getTarget(), next.getSlices(), SliceRanges::add);
      pending.remove(next);
      ordered.add(next);
    }
    return List.copyOf(ordered);
  }
}
