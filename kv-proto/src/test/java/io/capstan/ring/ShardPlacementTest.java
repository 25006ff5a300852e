package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the placement of three shards with two replicas on four nodes with all alternatives. */
class ShardPlacementTest {
  private static final List<PreferenceList> PAIRS =
      Stream.of("ab", "ac", "ad", "bc", "bd", "cd")
          .map(pair -> new PreferenceList(List.of(pair.substring(0, 1), pair.substring(1))))
          .toList();

  @Test
  void noPlacementHasMoreZonesOrAMoreEvenLoadOrFewerMoves() {
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      List<Member> members =
          Stream.of("a", "b", "c", "d")
              .map(id -> new Member(id, "z" + random.nextInt(3), 1 << random.nextInt(3)))
              .toList();
      List<PreferenceList> now = placement(random.nextInt(216));

      List<PreferenceList> placed = ShardPlacement.place(members, now, List.of(), 2);

      long best =
          IntStream.range(0, 216)
              .mapToLong(i -> cost(members, now, placement(i)))
              .min()
              .orElseThrow();
      assertEquals(best, cost(members, now, placed), "seed " + seed);
      assertEquals(placed, ShardPlacement.place(members, placed, List.of(), 2), "seed " + seed);
    }
  }

  private static List<PreferenceList> placement(int number) {
    return List.of(PAIRS.get(number % 6), PAIRS.get(number / 6 % 6), PAIRS.get(number / 36));
  }

  private static long cost(
      List<Member> members, List<PreferenceList> now, List<PreferenceList> placed) {
    long cost = 0;
    for (int shard = 0; shard < placed.size(); shard++) {
      List<String> nodes = placed.get(shard).nodes();
      cost -=
          100_000
              * members.stream()
                  .filter(each -> nodes.contains(each.id()))
                  .map(Member::zone)
                  .distinct()
                  .count();
      cost -= nodes.stream().filter(now.get(shard).nodes()::contains).count();
    }
    for (Member member : members) {
      long load = placed.stream().filter(list -> list.nodes().contains(member.id())).count();
      cost += 100 * load * load / member.weight();
    }
    return cost;
  }
}
