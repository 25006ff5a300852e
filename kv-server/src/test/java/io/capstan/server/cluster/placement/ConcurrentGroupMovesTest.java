package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limits on concurrent moves of Raft groups. */
class ConcurrentGroupMovesTest {
  private final List<Shard> groups =
      List.of(
          Shard.newBuilder().setLineage(1).addReplicas("n1").build(),
          moving(2, "n1", "n4"),
          moving(3, "n1", "n5"),
          moving(4, "n1", "n5"),
          moving(5, "n2", "n4"),
          moving(6, "n3", "n6"));

  @Test
  void movesAreSerializedPerSourceAndPerTarget() {
    assertEquals(List.of(2L, 6L), beginningAfter(30));
  }

  @Test
  void after30SecondsMovesAreSerializedOnlyPerTarget() {
    assertEquals(List.of(2L, 3L, 6L), beginningAfter(31));
  }

  @Test
  void aStalledMoveBlocksOthersForAtMostAMinute() {
    assertEquals(List.of(2L, 3L, 4L, 5L, 6L), beginningAfter(61));
  }

  private List<Long> beginningAfter(int seconds) {
    return groups.stream()
        .skip(1)
        .filter(group -> GroupMoves.hasWaitedEnough(groups, group, Duration.ofSeconds(seconds)))
        .map(Shard::getLineage)
        .toList();
  }

  private static Shard moving(long lineage, String from, String to) {
    return Shard.newBuilder()
        .setLineage(lineage)
        .addAllReplicas(List.of("n9", from))
        .addAllPlannedReplicas(List.of("n9", to))
        .build();
  }
}
