package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Quorum;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Pure validation of a keyspace's default quorums and its {@code min_write}. */
final class QuorumOptions {
  private QuorumOptions() {}

  /** Returns the default quorums that a command sets, and QUORUM_UNSPECIFIED for the others. */
  static List<Quorum> in(MetadataCommand command) {
    KeyspaceOptions created = command.getCreateKeyspace().getOptions();
    AlterKeyspaceRequest altered = command.getAlterKeyspace();
    return List.of(
        created.getReadQuorum(),
        created.getWriteQuorum(),
        altered.getReadQuorum(),
        altered.getWriteQuorum());
  }

  static boolean areRegional(List<Quorum> quorums) {
    return quorums.contains(Quorum.QUORUM_LOCAL_MAJORITY)
        || quorums.contains(Quorum.QUORUM_EACH_MAJORITY);
  }

  /** Returns why the quorums of an EVENTUAL keyspace are invalid, or empty if they are valid. */
  static Optional<String> validationError(
      ClusterMetadata state, boolean registers, KeyspaceOptions options) {
    List<Quorum> quorums = List.of(options.getReadQuorum(), options.getWriteQuorum());
    // Earlier releases apply any value as a majority, and a replay must have the same result.
    if (Feature.REGIONS.isIn(state.getFormat()) && areRegional(quorums)) {
      if (registers && quorums.contains(Quorum.QUORUM_LOCAL_MAJORITY)) {
        return Optional.of(
            "linearizable registers need a majority of all replicas, which local-majority is not; choose majority");
      }
      if (state.getRegionsCount() == 0) {
        return Optional.of(
            "local-majority and each-majority need replica counts by region; set them first, as in kv admin replication eu=3,us=3");
      }
    }
    Collection<Integer> counts =
        state.getRegionsCount() == 0
            ? List.of(state.getReplication())
            : RegionCounts.of(state.getRegionsList()).values();
    int write = smallestWrite(options, counts);
    return options.getMinWrite() > write
        ? Optional.of(
            "min_write is %d, but writes wait for %d of %d replicas by default"
                .formatted(options.getMinWrite(), write, total(counts)))
        : Optional.empty();
  }

  /** Returns the fewest replicas that acknowledge a default write, given each region's count. */
  static int smallestWrite(KeyspaceOptions options, Collection<Integer> counts) {
    List<Integer> majorities =
        counts.stream().filter(count -> count > 0).map(count -> count / 2 + 1).toList();
    return switch (options.getWriteQuorum()) {
      case QUORUM_ONE -> 1;
      case QUORUM_ALL -> total(counts);
      case QUORUM_LOCAL_MAJORITY -> Collections.min(majorities);
      case QUORUM_EACH_MAJORITY -> total(majorities);
      case QUORUM_MAJORITY, QUORUM_UNSPECIFIED, UNRECOGNIZED -> total(counts) / 2 + 1;
    };
  }

  static int total(Collection<Integer> counts) {
    return counts.stream().mapToInt(Integer::intValue).sum();
  }
}
