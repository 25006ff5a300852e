package io.capstan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.Shard;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which Raft groups may begin to move side by side. */
class GroupTurnsTest {
  @Test
  void groupsTakeTurnsAtTheNodeThatGivesThemAndAtTheOneThatGetsThem() {
    List<Shard> groups =
        List.of(
            Shard.newBuilder().setLineage(1).addReplicas("n1").build(),
            moving(2, "n1", "n4"),
            moving(3, "n1", "n5"),
            moving(4, "n2", "n4"),
            moving(5, "n3", "n6"));

    assertEquals(
        List.of(true, true, false, false, true),
        groups.stream().map(group -> GroupMoves.isFirst(groups, group)).toList());
  }

  private static Shard moving(long lineage, String from, String to) {
    return Shard.newBuilder()
        .setLineage(lineage)
        .addAllReplicas(List.of("n9", from))
        .addAllPlannedReplicas(List.of("n9", to))
        .build();
  }
}
