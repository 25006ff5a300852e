package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.shell.CommandFailed;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ShardCoverTest {
  private static final List<Shard> SHARDS =
      List.of(shard(0, "n1", "n2", "n3"), shard(1, "n2", "n3", "n4"), shard(2, "n4", "n3", "n1"));

  @Test
  void theNodeWithMostShardsIsAsked() {
    assertEquals(Map.entry("n3", List.of(0, 1, 2)), ShardCover.next(SHARDS, Set.of()));
  }

  @Test
  void ofEqualNodesItIsAlwaysTheSame() {
    assertEquals(Map.entry("n1", List.of(0, 2)), ShardCover.next(SHARDS, Set.of("n3")));
  }

  @Test
  void aShardWithoutANodeEndsTheBackup() {
    CommandFailed failure =
        assertThrows(CommandFailed.class, () -> ShardCover.next(SHARDS, Set.of("n2", "n3", "n4")));

    assertEquals("no node that holds shard 1 is available", failure.getMessage());
  }

  private static Shard shard(int id, String... replicas) {
    return Shard.newBuilder().setId(id).addAllReplicas(List.of(replicas)).build();
  }
}
