package io.capstan.server.coordinator.eventual;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Quorum;
import io.capstan.v1.Region;
import java.util.List;

/** The conditions under which a request may use a regional quorum. Pure. */
final class RegionChecks {
  private RegionChecks() {}

  /**
   * Throws unless the cluster can serve the quorum to a caller in the region, which may be empty.
   */
  static void require(ClusterState state, Quorum quorum, String region) {
    if (quorum != Quorum.QUORUM_LOCAL_MAJORITY && quorum != Quorum.QUORUM_EACH_MAJORITY) {
      return;
    }
    state.require(Feature.REGIONS);
    if (!state.hasRegions()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the cluster has no replica counts by region; use quorum majority, or set them with kv admin replication REGION=N,...");
    }
    if (quorum == Quorum.QUORUM_LOCAL_MAJORITY && !isReady(state, region)) {
      throw notReady(state, region);
    }
    if (!hasReadyRegion(state)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the regions are still receiving their replicas; use quorum majority until then");
    }
  }

  private static CapstanException notReady(ClusterState state, String region) {
    List<String> names =
        state.metadata().getRegionsList().stream()
            .filter(each -> each.getReplicas() > 0)
            .map(Region::getName)
            .toList();
    if (names.contains(region)) {
      return CapstanException.of(
          Failure.UNAVAILABLE,
          "region '%s' is still receiving its replicas; use quorum majority until then"
              .formatted(region));
    }
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        (region.isEmpty()
                ? "quorum local-majority needs the caller's region"
                : "region '%.64s' has no replicas".formatted(region))
            + "; name one of "
            + names);
  }

  static boolean isReady(ClusterState state, String name) {
    for (Region region : state.metadata().getRegionsList()) {
      if (region.getName().equals(name)) {
        return region.getReplicas() > 0 && !region.getFilling();
      }
    }
    return false;
  }

  /** Returns false while moves that began without regions may still cross between them. */
  static boolean hasReadyRegion(ClusterState state) {
    return state.metadata().getRegionsList().stream().anyMatch(region -> !region.getFilling());
  }
}
