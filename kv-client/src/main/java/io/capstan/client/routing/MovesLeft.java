package io.capstan.client.routing;

import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Shard;
import java.util.stream.Stream;

/**
 * The number of replica moves that are planned or in progress.
 *
 * @param groups the Raft groups (STRONG shards and the metadata group) still to be moved
 * @param slices the EVENTUAL slices still to be moved
 */
public record MovesLeft(long groups, long slices) {
  static MovesLeft in(GetClusterResponse cluster) {
    Stream<Shard> groups =
        Stream.concat(cluster.getShardsList().stream(), Stream.of(cluster.getMetadataGroup()));
    return new MovesLeft(
        groups
            .filter(group -> group.getNextReplicasCount() + group.getPlannedReplicasCount() > 0)
            .count(),
        cluster.getSliceReplicasList().stream()
            .filter(slice -> slice.getPlannedReplicasCount() > 0)
            .count());
  }

  /** Returns true if no moves remain. */
  public boolean none() {
    return groups + slices == 0;
  }

  /** Returns a human-readable summary. */
  @Override
  public String toString() {
    return "left to move: Raft groups %d, slices %d".formatted(groups, slices);
  }
}
