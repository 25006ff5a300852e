package io.capstan.ring;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Placement in two levels: each region has a number of a shard's replicas, which {@link Placement}
 * or {@link Rebalance} spreads over its zones. Zones of the same name in two regions are unrelated.
 * A region with too few members gets one replica on each.
 */
public final class RegionalPlacement {
  private RegionalPlacement() {}

  /** A number of replicas in one region. */
  private record Quota(String region, int replicas) {}

  /** Returns true if every member has a region, and not all have the same one. */
  public static boolean spansRegions(Collection<Member> members) {
    List<String> regions = regions(members);
    return regions.size() > 1 && !regions.contains("");
  }

  /** Returns the members' regions in order of first appearance. */
  public static List<String> regions(Collection<Member> members) {
    return members.stream().map(Member::region).distinct().toList();
  }

  public static List<Member> within(String region, Collection<Member> members) {
    return members.stream().filter(member -> member.region().equals(region)).toList();
  }

  /**
   * Divides replicas as evenly as the regions' sizes allow. The first regions get the remainder.
   */
  public static Map<String, Integer> divide(
      Collection<Member> members, int replicas, Comparator<String> order) {
    List<String> regions = regions(members).stream().sorted(order).toList();
    Map<String, Integer> counts = new LinkedHashMap<>();
    int left = Math.min(replicas, members.size());
    for (int round = 1; left > 0; round++) {
      for (String region : regions) {
        if (left > 0 && within(region, members).size() >= round) {
          counts.put(region, round);
          left--;
        }
      }
    }
    return counts;
  }

  /** Returns each shard's counts, with the remainders spread by rendezvous hashing. */
  static IntFunction<Map<String, Integer>> evenly(Collection<Member> members, int replicas) {
    return shard ->
        divide(
            members,
            replicas,
            Comparator.comparingLong(
                region -> Token.of((region + "#" + shard).getBytes(StandardCharsets.UTF_8))));
  }

  /** Returns a new placement, given each shard's replica counts by region. */
  public static List<PreferenceList> compute(
      Ring ring, int shards, IntFunction<Map<String, Integer>> counts) {
    List<List<String>> placed =
        byRegion(
            shards,
            counts,
            (quota, ids) ->
                Placement.compute(ring.within(quota.region()), ids.size(), quota.replicas()));
    for (int shard = 0; shard < shards; shard++) {
      Collections.rotate(placed.get(shard), -shard); // Otherwise, one region would always be first.
    }
    return placed.stream().map(PreferenceList::new).toList();
  }

  /** Plans the moves that give each shard its replica counts by region. */
  public static Rebalance.Plan rebalance(
      Collection<Member> members,
      List<PreferenceList> now,
      IntFunction<Map<String, Integer>> counts) {
    List<List<String>> placed =
        byRegion(
            now.size(),
            counts,
            (quota, ids) -> {
              List<Member> local = within(quota.region(), members);
              Set<String> nodes = local.stream().map(Member::id).collect(Collectors.toSet());
              List<PreferenceList> present =
                  ids.stream()
                      .map(id -> now.get(id).nodes().stream().filter(nodes::contains).toList())
                      .map(PreferenceList::new)
                      .toList();
              return Rebalance.plan(local, present, quota.replicas()).placement();
            });
    return Rebalance.planFrom(
        now,
        IntStream.range(0, now.size())
            .mapToObj(i -> slots(now.get(i).nodes(), placed.get(i)))
            .toList());
  }

  /** Calls the planner with the shards that have each quota, and joins the results by shard. */
  private static List<List<String>> byRegion(
      int shards,
      IntFunction<Map<String, Integer>> counts,
      BiFunction<Quota, List<Integer>, List<PreferenceList>> planner) {
    Map<Quota, List<Integer>> quotas = new LinkedHashMap<>();
    List<List<String>> placed = new ArrayList<>();
    for (int shard = 0; shard < shards; shard++) {
      placed.add(new ArrayList<>());
      for (var count : counts.apply(shard).entrySet()) {
        quotas
            .computeIfAbsent(
                new Quota(count.getKey(), count.getValue()), quota -> new ArrayList<>())
            .add(shard);
      }
    }
    quotas.keySet().removeIf(quota -> quota.replicas() == 0);
    quotas.forEach((quota, ids) -> {
      Iterator<PreferenceList> lists = planner.apply(quota, ids).iterator();
      ids.forEach(id -> placed.get(id).addAll(lists.next().nodes()));
    });
    return placed;
  }

  /** Orders a shard's new replicas so that those that stay keep their positions. */
  private static String[] slots(List<String> before, List<String> after) {
    Iterator<String> added = after.stream().filter(node -> !before.contains(node)).iterator();
    List<String> slots = new ArrayList<>();
    for (String node : before) {
      slots.add(after.contains(node) ? node : added.hasNext() ? added.next() : Rebalance.NOWHERE);
    }
    added.forEachRemaining(slots::add);
    return slots.toArray(String[]::new);
  }
}
