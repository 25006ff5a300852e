package io.capstan.server.metadata;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Optional;

/** The metadata transition that sets the regions in which leaders should be. */
final class LeaderRegionsTransition {
  private LeaderRegionsTransition() {}

  static MetadataResult apply(ClusterMetadata state, List<String> regions) {
    Optional<String> problem = validationError(state, regions);
    if (problem.isPresent()) {
      return MetadataTransition.refused(state, Failure.INVALID_ARGUMENT, problem.get());
    }
    return MetadataTransition.done(
        regions.equals(state.getLeaderRegionsList())
            ? state
            : MetadataTransition.nextEpoch(state)
                .clearLeaderRegions()
                .addAllLeaderRegions(regions)
                .build());
  }

  private static Optional<String> validationError(ClusterMetadata state, List<String> regions) {
    List<String> known =
        state.getNodesList().stream()
            .map(Node::getRegion)
            .filter(region -> !region.isEmpty())
            .distinct()
            .sorted()
            .toList();
    for (String region : regions) {
      if (!known.contains(region)) {
        String advice =
            known.isEmpty()
                ? "assign regions with: kv admin node region NODE NAME"
                : "choose from " + String.join(", ", known);
        return Optional.of("no node is in region '%s'; %s".formatted(region, advice));
      }
      if (regions.indexOf(region) != regions.lastIndexOf(region)) {
        return Optional.of("region '%s' is listed twice; list it once".formatted(region));
      }
    }
    return Optional.empty();
  }
}
