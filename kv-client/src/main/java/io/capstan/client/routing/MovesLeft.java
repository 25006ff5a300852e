package io.capstan.client.routing;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Shard;
import java.util.stream.Stream;

/**
 * The number of replica moves and migrations that are planned or in progress.
 *
 * @param groups the Raft groups (STRONG shards and the metadata group) still to be moved
 * @param slices the EVENTUAL slices still to be moved
 * @param migrations the unfinished migrations of shard splits and merges
 */
public record MovesLeft(long groups, long slices, long migrations) {
  public MovesLeft(long groups, long slices) {
    this(groups, slices, 0);
  }

  static MovesLeft in(GetClusterResponse cluster) {
    Stream<Shard> groups =
        Stream.concat(
            ShardLayout.of(cluster).shards().stream(), Stream.of(cluster.getMetadataGroup()));
    return new MovesLeft(
        groups
            .filter(group -> group.getNextReplicasCount() + group.getPlannedReplicasCount() > 0)
            .count(),
        cluster.getSliceReplicasList().stream()
            .filter(slice -> slice.getPlannedReplicasCount() > 0)
            .count(),
        cluster.getMigrationsCount());
  }

  /** Returns true if no moves remain. */
  public boolean none() {
    return groups + slices + migrations == 0;
  }

  /** Returns a human-readable summary. */
  @Override
  public String toString() {
    return "left to move: Raft groups %d, slices %d".formatted(groups, slices)
        + (migrations == 0 ? "" : ", shard migrations " + migrations);
  }
}
