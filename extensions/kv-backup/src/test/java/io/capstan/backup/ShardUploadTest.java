package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.v1.Shard;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ShardUploadTest {
  @Test
  void aFileNeedsAMajorityOfBothReplicaSetsDuringAMove() {
    Shard stable = Shard.newBuilder().addAllReplicas(List.of("a", "b", "c")).build();
    Shard moving = stable.toBuilder().addAllNextReplicas(List.of("a", "b", "d")).build();
    assertTrue(ShardUpload.canCommit(stable, Set.of("a", "c")));
    assertTrue(ShardUpload.canCommit(moving, Set.of("a", "b")));
    assertFalse(ShardUpload.canCommit(moving, Set.of("a", "d")));
    assertFalse(ShardUpload.canCommit(moving, Set.of("a", "c")));
  }
}
