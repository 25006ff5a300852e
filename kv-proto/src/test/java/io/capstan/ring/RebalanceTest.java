package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.ring.Rebalance.Move;
import io.capstan.ring.Rebalance.Plan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RebalanceTest {
  private static final int SEEDS = 5;

  @Test
  void aNewReplicationFactorLeavesEqualNodesEquallyLoaded() {
    List<Member> six = IntStream.range(0, 6).mapToObj(i -> new Member("n" + i, "", 1)).toList();
    List<PreferenceList> placement = Placement.compute(six.subList(0, 1), 256, 3, 0);
    for (int factor : List.of(3, 5, 3, 1)) {
      placement = Rebalance.plan(six, placement, factor).placement();
      placement.forEach(list -> assertEquals(factor, list.nodes().size()));
      List<String> replicas = placement.stream().flatMap(list -> list.nodes().stream()).toList();
      int most =
          six.stream().mapToInt(node -> Collections.frequency(replicas, node.id())).max().orElse(0);
      assertEquals((256 * factor + 5) / 6, most);
    }
  }

  @Test
  void aNodeThatJoinsGetsItsShareAndLittleElseMoves() {
    for (long seed = 0; seed < SEEDS; seed++) {
      for (int nodes : new int[] {3, 4, 6, 12}) {
        List<Member> members = members(nodes + 1, 1);
        List<PreferenceList> now = Placement.compute(members.subList(0, nodes), 256, 3, seed);
        Plan plan = Rebalance.plan(members, now, 3);
        int share = 256 * 3 / (nodes + 1);
        assertEquals(share, loads(plan.placement()).get("n" + nodes), "seed " + seed);
        assertAtMost(1.15 * share, plan.moves().size(), seed);
      }
    }
  }

  @Test
  void removingANodeMovesItsReplicasAndFewOthers() {
    for (long seed = 0; seed < SEEDS; seed++) {
      for (int nodes : new int[] {4, 6, 12}) {
        List<Member> members = members(nodes, 1);
        List<PreferenceList> now = Placement.compute(members, 256, 3, seed);
        Plan plan = Rebalance.plan(members.subList(1, nodes), now, 3);
        check(plan, members.subList(1, nodes), 3);
        assertAtMost(1.15 * loads(now).getOrDefault("n0", 0), plan.moves().size(), seed);
      }
    }
  }

  @Test
  void anyMembershipChangeKeepsReplicasSpreadAcrossZones() {
    for (long seed = 0; seed < 20 * SEEDS; seed++) {
      Random random = new Random(seed);
      List<Member> before = randomMembers(random);
      List<PreferenceList> now = Placement.compute(before, 64, 3, seed);
      List<Member> after = randomMembers(random);
      Plan plan = Rebalance.plan(after, now, 3);
      check(plan, after, 3);
      assertEquals(
          List.of(), Rebalance.plan(after, plan.placement(), 3).moves(), "again, seed " + seed);
    }
  }

  @Test
  void applyingTheMovesYieldsThePlannedPlacement() {
    List<Member> members = members(5, 2);
    List<PreferenceList> now = Placement.compute(members, 16, 3, 1);
    Plan plan = Rebalance.plan(members.subList(1, 5), now, 3);
    List<PreferenceList> moved = new ArrayList<>(now);
    for (Move move : plan.moves()) {
      List<String> nodes = new ArrayList<>(moved.get(move.shard()).nodes());
      Collections.replaceAll(nodes, move.from(), move.to());
      moved.set(move.shard(), new PreferenceList(nodes));
    }
    assertEquals(plan.placement(), moved);
  }

  @Test
  void aNodeWithAHigherWeightGetsMoreReplicas() {
    List<Member> equal = members(4, 1);
    List<PreferenceList> now = Placement.compute(equal, 256, 2, 7);
    List<Member> after = new ArrayList<>(equal.subList(0, 3));
    after.add(new Member("n3", "z0", 3)); // 3/6 of 512 replicas: every shard once
    Plan plan = Rebalance.plan(after, now, 2);
    assertEquals(256, loads(plan.placement()).get("n3"));
    assertEquals(Set.of("n3"), targets(plan.moves()));
  }

  @Test
  void preferenceListsShrinkAndGrowWithASmallCluster() {
    List<Member> members = members(3, 1);
    List<PreferenceList> now = Placement.compute(members, 2, 3, 0);
    Plan two = Rebalance.plan(members.subList(0, 2), now, 3);
    assertEquals(Set.of(new Move(0, "n2", ""), new Move(1, "n2", "")), Set.copyOf(two.moves()));
    Plan three = Rebalance.plan(members, two.placement(), 3);
    assertEquals(List.of(new Move(0, "", "n2"), new Move(1, "", "n2")), three.moves());
  }

  @Test
  void theOrderOfTheMembersDoesNotMatter() {
    List<Member> members = members(9, 3);
    List<PreferenceList> now = Placement.compute(members.subList(0, 6), 64, 3, 5);
    Plan plan = Rebalance.plan(members, now, 3);
    Collections.shuffle(members, new Random(1));
    assertEquals(plan, Rebalance.plan(members, now, 3));
  }

  @Test
  void aReplicationFactorOfZeroIsRefused() {
    List<Member> members = members(1, 1);
    assertThrows(IllegalArgumentException.class, () -> Rebalance.plan(members, List.of(), 0));
  }

  private static void assertAtMost(double most, int moves, long seed) {
    assertTrue(moves <= most, () -> "seed " + seed + ": " + moves + " moves, at most " + most);
  }

  private static void check(Plan plan, List<Member> members, int replication) {
    Map<String, String> zones = new HashMap<>();
    members.forEach(member -> zones.put(member.id(), member.zone()));
    int replicas = Math.min(replication, members.size());
    int wanted = Math.min(replicas, new HashSet<>(zones.values()).size());
    for (PreferenceList list : plan.placement()) {
      assertEquals(replicas, list.nodes().size(), members + ": " + list);
      assertTrue(zones.keySet().containsAll(list.nodes()), members + ": " + list);
      Set<String> own = new HashSet<>();
      list.nodes().forEach(node -> own.add(zones.get(node)));
      assertEquals(wanted, own.size(), members + ": " + list);
    }
  }

  private static List<Member> members(int nodes, int zones) {
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      members.add(new Member("n" + i, "z" + i % zones, 1));
    }
    return members;
  }

  /** Returns a random subset of ten nodes, with random weights and zones. */
  private static List<Member> randomMembers(Random random) {
    List<Member> members = new ArrayList<>();
    int zones = 1 + random.nextInt(4);
    for (int i = 0; i < 10; i++) {
      if (random.nextBoolean() || i == 0) {
        members.add(new Member("n" + i, "z" + random.nextInt(zones), 1 + random.nextInt(3)));
      }
    }
    return members;
  }

  private static Set<String> targets(List<Move> moves) {
    Set<String> targets = new HashSet<>();
    moves.forEach(move -> targets.add(move.to()));
    return targets;
  }

  private static Map<String, Integer> loads(List<PreferenceList> placement) {
    Map<String, Integer> loads = new HashMap<>();
    placement.forEach(list -> list.nodes().forEach(node -> loads.merge(node, 1, Integer::sum)));
    return loads;
  }
}
