package io.capstan.ring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A planner of the replica moves that are needed after members join, leave, or change their weight
 * or zone. Unlike a new {@link Placement}, it leaves replicas in place unless they have to move.
 *
 * <ol>
 *   <li>Shards with too many replicas drop those that share a zone, then the most loaded ones.
 *   <li>Replicas on former members move to the nodes with the lowest load relative to their weight.
 *   <li>Shards that are missing a zone get a replica in that zone.
 *   <li>A node below 4/5 of its share is filled up to its share from the most loaded nodes.
 *   <li>A node above 5/4 of its share gives away the excess. If every shard changes its number of
 *       replicas, the limit is the share itself.
 * </ol>
 *
 * <p>A load between 4/5 and 5/4 triggers no moves. If all other nodes are within that band, a
 * joining node receives only its share, and a leaving node gives away only its own replicas. As in
 * a new placement, zone diversity takes priority over balance, and regions over zones.
 *
 * <p>The result depends only on the members and the current placement. Ties between shards are
 * broken by rendezvous hashing (Thaler and Ravishankar, <em>Using Name-Based Mappings to Increase
 * Hit Rates</em>, 1998).
 *
 * <p>Thread safety: confined to one call of {@link #plan}.
 */
public final class Rebalance {
  private static final double FILLED_BELOW = 0.8;

  static final String NOWHERE = "";

  private final List<String[]> slots = new ArrayList<>();
  private final Map<String, Holder> holders = new TreeMap<>();
  private final int replicasWanted;
  private final int zonesWanted;
  private final boolean resizes;

  /**
   * The move of one replica to another node.
   *
   * @param from the source node, or empty if the shard gains a replica
   * @param to the target node, or empty if the replica is dropped
   */
  public record Move(int shard, String from, String to) {}

  /**
   * A rebalancing plan.
   *
   * @param placement the preference list of every shard after the moves
   * @param moves the moves that lead from the current lists to {@code placement}, ordered by shard
   */
  public record Plan(List<PreferenceList> placement, List<Move> moves) {
    public Plan {
      placement = List.copyOf(placement);
      moves = List.copyOf(moves);
    }
  }

  private static final class Holder {
    private final Member member;
    private final Share share;
    private final Set<Integer> shards = new TreeSet<>();

    Holder(Member member, Share share) {
      this.member = member;
      this.share = share;
    }

    /** Returns this node's load divided by its share, assuming {@code more} extra replicas. */
    double fullness(int more) {
      return (shards.size() + more) / share.replicas();
    }
  }

  private Rebalance(Collection<Member> members, List<PreferenceList> now, int replication) {
    int replicas = Math.min(replication, members.size());
    Share.of(members, now.size(), replicas)
        .forEach((member, share) -> holders.put(member.id(), new Holder(member, share)));
    replicasWanted = replicas;
    resizes = now.stream().allMatch(list -> list.nodes().size() != replicas);
    zonesWanted = (int) Math.min(replicas, members.stream().map(Member::zone).distinct().count());
    for (int shard = 0; shard < now.size(); shard++) {
      List<String> nodes = now.get(shard).nodes();
      String[] replicasOfShard =
          Arrays.copyOf(nodes.toArray(String[]::new), Math.max(replicas, nodes.size()));
      for (int i = 0; i < replicasOfShard.length; i++) {
        Holder holder = i < nodes.size() ? holders.get(nodes.get(i)) : null;
        if (holder == null) {
          replicasOfShard[i] = NOWHERE;
        } else {
          holder.shards.add(shard);
        }
      }
      slots.add(replicasOfShard);
    }
  }

  /**
   * Plans moves that put every replica on a member and keep every member close to its share.
   *
   * @param members the nodes that may hold replicas, with distinct ids; omit a node to drain it
   * @param now the current preference list of every shard
   * @param replication the number of replicas per shard, at least 1
   */
  public static Plan plan(Collection<Member> members, List<PreferenceList> now, int replication) {
    if (replication < 1) {
      throw new IllegalArgumentException("replication is " + replication + ", below 1");
    }
    if (RegionalPlacement.spansRegions(members)) {
      return RegionalPlacement.rebalance(
          members, now, RegionalPlacement.evenly(members, replication));
    }
    Rebalance rebalance = new Rebalance(members, now, replication);
    rebalance.dropSurplus();
    rebalance.replaceLost();
    rebalance.spreadOverZones();
    rebalance.fill();
    rebalance.shedExcess();
    return planFrom(now, rebalance.slots);
  }

  private void dropSurplus() {
    for (int shard = 0; shard < slots.size(); shard++) {
      while (occupied(shard).size() > replicasWanted) {
        int slot = mostExpendable(shard);
        holder(shard, slot).shards.remove(shard);
        slots.get(shard)[slot] = NOWHERE;
      }
    }
  }

  private int mostExpendable(int shard) {
    return Collections.max(
        occupied(shard),
        Comparator.comparingInt((Integer slot) -> zones(shard, slot).size())
            .thenComparingDouble(slot -> holder(shard, slot).fullness(0))
            .thenComparing(slot -> slot));
  }

  /** Returns the slots of a shard that hold a replica. */
  private List<Integer> occupied(int shard) {
    String[] replicas = slots.get(shard);
    return IntStream.range(0, replicas.length)
        .filter(i -> !replicas[i].equals(NOWHERE))
        .boxed()
        .toList();
  }

  private void replaceLost() {
    for (int shard = 0; shard < slots.size(); shard++) {
      String[] replicas = slots.get(shard);
      for (int i = 0; i < replicas.length; i++) {
        if (replicas[i].equals(NOWHERE) && occupied(shard).size() < replicasWanted) {
          Set<String> zones = zones(shard, i);
          int at = shard;
          int slot = i;
          candidates(shard)
              .min(
                  Comparator.<Holder, Boolean>comparing(to -> zones.contains(to.member.zone()))
                      .thenComparingDouble(to -> to.fullness(1))
                      .thenComparingLong(to -> rank(to, at)))
              .ifPresent(to -> put(at, slot, to));
        }
      }
    }
  }

  private void spreadOverZones() {
    for (int shard = 0; shard < slots.size(); shard++) {
      while (zones(shard, -1).size() < zonesWanted) {
        Set<String> zones = zones(shard, -1);
        int at = shard;
        Holder to =
            candidates(shard)
                .filter(each -> !zones.contains(each.member.zone()))
                .min(
                    Comparator.<Holder>comparingDouble(each -> each.fullness(1))
                        .thenComparingLong(each -> rank(each, at)))
                .orElseThrow();
        put(shard, fullestOfSharedZone(shard), to);
      }
    }
  }

  /** Returns the slot of the most loaded replica that shares a zone with another of the shard. */
  private int fullestOfSharedZone(int shard) {
    String[] replicas = slots.get(shard);
    int fullest = -1;
    for (int i = 0; i < replicas.length; i++) {
      Holder holder = holders.get(replicas[i]);
      if (holder != null
          && zones(shard, i).contains(holder.member.zone())
          && (fullest < 0 || holder.fullness(0) > holder(shard, fullest).fullness(0))) {
        fullest = i;
      }
    }
    return fullest;
  }

  private void fill() {
    for (Holder to : holders.values()) {
      if (to.fullness(0) < FILLED_BELOW) {
        while (to.fullness(1) <= 1 && takeFromFullest(to)) {}
      }
    }
  }

  /** Moves one replica from the most loaded node that has a suitable one, or returns false. */
  private boolean takeFromFullest(Holder to) {
    return holders.values().stream()
        .filter(from -> from.fullness(0) > to.fullness(1))
        .sorted(Comparator.comparingDouble(from -> -from.fullness(0)))
        .anyMatch(from -> move(from, to));
  }

  private void shedExcess() {
    for (Holder from : holders.values()) {
      while (from.shards.size() > bound(from) && giveToEmptiest(from)) {}
    }
  }

  private int bound(Holder holder) {
    return resizes ? (int) Math.ceil(holder.share.replicas()) : holder.share.bound();
  }

  private boolean giveToEmptiest(Holder from) {
    return holders.values().stream()
        .filter(to -> to.fullness(1) < from.fullness(0))
        .filter(to -> to.shards.size() < bound(to))
        .sorted(Comparator.comparingDouble(to -> to.fullness(1)))
        .anyMatch(to -> move(from, to));
  }

  /** Moves one replica without reducing its shard's number of zones, or returns false. */
  private boolean move(Holder from, Holder to) {
    String zone = to.member.zone();
    Predicate<Integer> fits =
        shard -> {
          Set<String> others = zones(shard, slot(shard, from));
          return !to.shards.contains(shard)
              && (!others.contains(zone) || others.contains(from.member.zone()));
        };
    Optional<Integer> shard =
        from.shards.stream().filter(fits).min(Comparator.comparingLong(each -> rank(to, each)));
    shard.ifPresent(each -> put(each, slot(each, from), to));
    return shard.isPresent();
  }

  private Stream<Holder> candidates(int shard) {
    return holders.values().stream().filter(holder -> !holder.shards.contains(shard));
  }

  private int slot(int shard, Holder holder) {
    return Arrays.asList(slots.get(shard)).indexOf(holder.member.id());
  }

  private Holder holder(int shard, int slot) {
    return Objects.requireNonNull(holders.get(slots.get(shard)[slot]));
  }

  /** Returns the zones of a shard's replicas, ignoring the slot {@code ignoredSlot}. */
  private Set<String> zones(int shard, int ignoredSlot) {
    Set<String> zones = new HashSet<>();
    String[] replicas = slots.get(shard);
    for (int i = 0; i < replicas.length; i++) {
      Holder holder = holders.get(replicas[i]);
      if (i != ignoredSlot && holder != null) {
        zones.add(holder.member.zone());
      }
    }
    return zones;
  }

  private void put(int shard, int slot, Holder to) {
    Holder before = holders.get(slots.get(shard)[slot]);
    if (before != null) {
      before.shards.remove(shard);
    }
    slots.get(shard)[slot] = to.member.id();
    to.shards.add(shard);
  }

  /** Returns a tie-breaking hash that spreads a node's replicas over the shards. */
  private static long rank(Holder holder, int shard) {
    return Token.of((holder.member.id() + "#" + shard).getBytes(UTF_8));
  }

  /** Returns the plan that puts each shard's replicas in the given slots, some of them empty. */
  static Plan planFrom(List<PreferenceList> now, List<String[]> slots) {
    List<PreferenceList> placement = new ArrayList<>();
    List<Move> moves = new ArrayList<>();
    for (int shard = 0; shard < slots.size(); shard++) {
      List<String> before = now.get(shard).nodes();
      String[] after = slots.get(shard);
      for (int i = 0; i < after.length; i++) {
        String from = i < before.size() ? before.get(i) : NOWHERE;
        if (!from.equals(after[i])) {
          moves.add(new Move(shard, from, after[i]));
        }
      }
      placement.add(
          new PreferenceList(Arrays.stream(after).filter(node -> !node.equals(NOWHERE)).toList()));
    }
    return new Plan(placement, moves);
  }
}
