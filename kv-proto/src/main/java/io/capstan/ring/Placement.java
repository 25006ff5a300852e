package io.capstan.ring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The assignment of shard replicas to nodes, by consistent hashing with bounded loads.
 *
 * <p>For each shard, the algorithm walks the {@link Ring} from the shard's first token and picks
 * distinct nodes in as many zones as possible. It skips full nodes, so that no node holds more than
 * 1.25 times its share of all replicas, rounded up (Mirrokni, Thorup and Zadimoghaddam,
 * <em>Consistent Hashing with Bounded Loads</em>, 2018). A node's share is proportional to its
 * weight. It is capped at one replica of every shard, and the excess is distributed among the
 * lighter nodes.
 *
 * <p>The load bound is exceeded if a shard would otherwise lack a replica or a zone. Zone diversity
 * takes priority over balance, so the only node in a zone may hold every shard. To avoid exceeding
 * the bound needlessly, the walk looks ahead: once the remaining capacity is tight, it prefers
 * zones and nodes that have capacity for every remaining shard. A zone or node serves each shard
 * only once, so capacity beyond that would be wasted.
 *
 * <p>The result depends only on the members, the number of shards, the replication factor and the
 * seed. When a node joins S others of equal weight, about 1 / (S + 1) of the replicas move, mostly
 * to the new node. The load bound causes a few additional moves among the other nodes, for which
 * there is no hard limit. With 256 shards and up to 40 nodes, expect less than 2 / (S + 1) in
 * total. With few shards and many nodes, the bound is reached more often and more replicas move.
 *
 * <p>With several regions, each shard's replicas are first divided evenly among them, and the above
 * holds within each region.
 *
 * <p>Thread safety: confined to one call of {@link #compute}.
 */
public final class Placement {
  private final Ring ring;
  private final int shards;
  private final int replication;
  private final Map<Member, Integer> room;
  private final Map<String, Integer> zoneRoom = new HashMap<>();
  private final int roomMax;
  private final int zoneRoomMax;

  private Placement(Ring ring, int shards, int replication) {
    List<Member> members = ring.members();
    this.ring = ring;
    this.shards = shards;
    this.replication = Math.min(replication, members.size());
    this.room = loadBounds(members, shards, this.replication);
    room.forEach((member, bound) -> zoneRoom.merge(member.zone(), bound, Integer::sum));
    this.roomMax = max(room.values());
    this.zoneRoomMax = max(zoneRoom.values());
  }

  /**
   * Returns the preference list of every shard, indexed by shard.
   *
   * @param members the members in any order, with distinct ids
   * @param shards at least 1; values above {@link Token#SLICES} are only useful for planning,
   *     because a shard contains at least one slice
   * @param replication the number of replicas per shard, at least 1; the lists are shorter if there
   *     are fewer members
   */
  public static List<PreferenceList> compute(
      Collection<Member> members, int shards, int replication, long seed) {
    return compute(Ring.of(members, seed), shards, replication);
  }

  /** Returns the preference lists for an existing ring, which is the expensive part to build. */
  public static List<PreferenceList> compute(Ring ring, int shards, int replication) {
    if (shards < 1) {
      throw new IllegalArgumentException(shards + " shards, below 1");
    }
    if (replication < 1) {
      throw new IllegalArgumentException("replication is " + replication + ", below 1");
    }
    return RegionalPlacement.spansRegions(ring.members())
        ? RegionalPlacement.compute(
            ring, shards, RegionalPlacement.evenly(ring.members(), replication))
        : new Placement(ring, shards, replication).placeAll();
  }

  /** Returns the maximum number of replicas that each member may hold. */
  static Map<Member, Integer> loadBounds(Collection<Member> members, int shards, int replication) {
    Map<Member, Integer> bounds = new HashMap<>();
    Share.of(members, shards, replication)
        .forEach((member, share) -> bounds.put(member, Math.min(shards, share.bound())));
    return bounds;
  }

  private List<PreferenceList> placeAll() {
    List<PreferenceList> lists = new ArrayList<>();
    for (int shard = 0; shard < shards; shard++) {
      lists.add(place(ring.walk(start(shard)), shards - shard));
    }
    return List.copyOf(lists);
  }

  private long start(int shard) {
    return shards <= Token.SLICES
        ? Token.startOf(Shards.firstSlice(shard, shards))
        : Long.divideUnsigned(-1, shards) * shard;
  }

  private PreferenceList place(List<Member> walk, int shardsLeft) {
    // Capacity cannot be tight unless some zone or node has room for every remaining shard.
    boolean zonesTight = zoneRoomMax >= shardsLeft && isTight(zoneRoom.values(), shardsLeft);
    boolean nodesTight = roomMax >= shardsLeft && isTight(room.values(), shardsLeft);
    Predicate<Member> hasRoom = member -> roomOf(member) > 0;
    Predicate<Member> zoneFirst = member -> !zonesTight || zoneRoomOf(member) >= shardsLeft;
    Predicate<Member> nodeFirst = member -> !nodesTight || roomOf(member) >= shardsLeft;
    Set<Member> taken = new HashSet<>();
    Set<String> zones = new HashSet<>();
    Predicate<Member> newZone = member -> !zones.contains(member.zone());
    Predicate<Member> newNode = member -> !taken.contains(member);
    List<Predicate<Member>> preferences =
        List.of(
            newZone.and(hasRoom).and(zoneFirst),
            newZone.and(hasRoom),
            newZone,
            newNode.and(hasRoom).and(nodeFirst),
            newNode.and(hasRoom),
            newNode);
    while (taken.size() < replication) {
      // Once every zone is used, the new-zone predicates would scan the whole ring in vain.
      boolean zonesLeft = zones.size() < zoneRoom.size();
      Member next =
          firstPreferred(
              walk, zonesLeft ? preferences : preferences.subList(3, preferences.size()));
      taken.add(next);
      zones.add(next.zone());
      room.merge(next, -1, Integer::sum);
      zoneRoom.merge(next.zone(), -1, Integer::sum);
    }
    return new PreferenceList(
        walk.stream().filter(taken::contains).limit(taken.size()).map(Member::id).toList());
  }

  /** Returns the first member in the walk that matches the earliest satisfiable predicate. */
  private static Member firstPreferred(List<Member> walk, List<Predicate<Member>> preferences) {
    return preferences.stream()
        .flatMap(preference -> walk.stream().filter(preference).limit(1))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Returns true if this shard must use the nodes or zones that have room for every remaining
   * shard.
   *
   * <p>The remaining shards can all be placed as long as the sum of min(room, shards left) is at
   * least the number of remaining replicas (the Gale-Ryser condition for rows of equal length).
   * Placing this shard decrements the term of every candidate with room for all remaining shards,
   * whether or not the candidate is picked. If the slack is less than the number of such
   * candidates, the shard must pick them.
   */
  private boolean isTight(Collection<Integer> rooms, int shardsLeft) {
    long spare = -(long) shardsLeft * replication;
    int roomForAll = 0;
    for (int each : rooms) {
      spare += Math.min(each, shardsLeft);
      roomForAll += each >= shardsLeft ? 1 : 0;
    }
    return roomForAll > spare;
  }

  private static int max(Collection<Integer> rooms) {
    return rooms.stream().mapToInt(Integer::intValue).max().orElse(0);
  }

  private int roomOf(Member member) {
    return room.getOrDefault(member, 0);
  }

  private int zoneRoomOf(Member member) {
    return zoneRoom.getOrDefault(member.zone(), 0);
  }
}
