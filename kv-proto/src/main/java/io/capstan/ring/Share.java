package io.capstan.ring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The number of replicas that a member should hold, as a fraction proportional to its weight. A
 * share is capped at one replica of every shard, and the excess is distributed among the lighter
 * members.
 */
record Share(long dividend, long divisor) {
  /** The load bound is this many quarters of the share. */
  private static final int BOUND_QUARTERS = 5;

  static Map<Member, Share> of(Collection<Member> members, int shards, int replication) {
    List<Member> heaviestFirst = new ArrayList<>(members);
    heaviestFirst.sort(Comparator.comparingInt(Member::weight).reversed());
    long replicas = (long) shards * Math.min(replication, members.size());
    long weights = members.stream().mapToLong(Member::weight).sum();
    Map<Member, Share> shares = new HashMap<>();
    for (Member member : heaviestFirst) {
      long weight = member.weight();
      if (weight * replicas >= shards * weights) {
        shares.put(member, new Share(shards, 1));
        replicas -= shards;
        weights -= weight;
      } else {
        shares.put(member, new Share(weight * replicas, weights));
      }
    }
    return shares;
  }

  /** Returns the load bound: 1.25 times the share, rounded up. */
  int bound() {
    long quarters = 4 * divisor;
    return (int) ((BOUND_QUARTERS * dividend + quarters - 1) / quarters);
  }

  double replicas() {
    return (double) dividend / divisor;
  }
}
