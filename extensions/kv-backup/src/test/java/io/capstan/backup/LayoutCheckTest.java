package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.CheckpointOwnership;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.List;
import org.junit.jupiter.api.Test;

class LayoutCheckTest {
  private static final SliceRange LOW = SliceRanges.between(0, 128);
  private static final SliceRange HIGH = SliceRanges.between(128, 256);
  private static final GetClusterResponse FORMED =
      GetClusterResponse.newBuilder().addShards(shard(0, SliceRanges.ALL)).build();

  private final LayoutCheck split =
      new LayoutCheck(
          ShardLayout.of(
              FORMED.toBuilder()
                  .addCurrentShards(shard(0, LOW))
                  .addCurrentShards(shard(3, HIGH))
                  .build()));

  @Test
  void eachShardMustServeExactlyItsSlices() {
    assertTrue(admits(split, 0, LOW, 0, 1));
    assertTrue(admits(split, 3, HIGH, 1, 1));
    assertFalse(admits(split, 3, SliceRanges.NONE, 1, 1));
    assertFalse(admits(split, 0, SliceRanges.ALL, 0, 1));
    assertFalse(split.admits(List.of(3), List.of(), 1));
    assertTrue(split.isOutdatedBy(ShardLayout.of(FORMED)));
  }

  @Test
  void slicesThatLeftAndReturnedBetweenTwoCheckpointsAreNoticed() {
    assertTrue(admits(split, 0, LOW, 0, 1));
    assertFalse(admits(split, 3, HIGH, 3, 3));
  }

  @Test
  void theFirstMigrationEndsABackupOfFormat1() {
    var formed = new LayoutCheck(ShardLayout.of(FORMED));
    assertTrue(formed.admits(List.of(0), List.of(), 0));
    assertFalse(admits(formed, 0, SliceRanges.ALL, 0, 0));
  }

  private static boolean admits(
      LayoutCheck check, int shard, SliceRange served, long acquired, long settled) {
    var ownership =
        CheckpointOwnership.newBuilder().setShard(shard).setServed(served).setAcquired(acquired);
    return check.admits(List.of(shard), List.of(ownership.build()), settled);
  }

  private static Shard shard(int id, SliceRange slices) {
    return SliceRanges.assign(Shard.newBuilder().setId(id).build(), slices);
  }
}
