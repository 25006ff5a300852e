package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RegionalPlacementTest {
  /** Nodes named by region, zone and number. Both regions have zones of the same names. */
  private static final List<Member> MEMBERS =
      Stream.of("ea1", "ea2", "eb1", "eb2", "ua1", "ua2", "ub1", "ub2")
          .map(id -> new Member(id, id.substring(1, 2), 1, id.substring(0, 1)))
          .toList();

  @Test
  void everyPlannerSpreadsByRegionAndThenByZone() {
    var crowded = Collections.nCopies(16, new PreferenceList(List.of("ea1", "ea2", "eb1", "eb2")));

    Stream.of(
            Placement.compute(MEMBERS, 16, 4, 0),
            Rebalance.plan(MEMBERS, crowded, 4).placement(),
            ShardPlacement.place(MEMBERS, crowded, List.of(), 4))
        .flatMap(List::stream)
        .forEach(list ->
            assertEquals(
                List.of("ea", "eb", "ua", "ub"),
                list.nodes().stream().map(id -> id.substring(0, 2)).sorted().toList()));
  }

  @Test
  void regionsShareAnOddReplica() {
    long inFirst =
        Placement.compute(MEMBERS, 256, 3, 0).stream()
            .flatMap(list -> list.nodes().stream())
            .filter(id -> id.startsWith("e"))
            .count();

    assertEquals(384, (double) inFirst, 30);
  }

  @Test
  void aDrainMovesReplicasOnlyWithinItsRegion() {
    Map<String, Integer> counts = new TreeMap<>(Map.of("e", 2, "u", 3));
    var formed = RegionalPlacement.compute(Ring.of(MEMBERS, 0), 64, shard -> counts);
    var before = RegionalPlacement.rebalance(MEMBERS, formed, shard -> counts).placement();

    var moves = RegionalPlacement.rebalance(MEMBERS.subList(1, 8), before, shard -> counts).moves();

    assertEquals(
        List.of("e e"),
        moves.stream()
            .map(move -> move.from().charAt(0) + " " + move.to().charAt(0))
            .distinct()
            .toList());
  }
}
