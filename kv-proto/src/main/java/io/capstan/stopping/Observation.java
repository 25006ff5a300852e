package io.capstan.stopping;

import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.Map;
import java.util.Optional;

/**
 * The cluster's metadata and the status of its members at about one time.
 *
 * @param statuses the responses by node id, without the members that did not respond
 */
record Observation(GetClusterResponse cluster, Map<String, GetNodeStatusResponse> statuses) {
  Optional<Node> member(String id) {
    return cluster.getNodesList().stream().filter(node -> node.getId().equals(id)).findFirst();
  }

  String regionOf(String id) {
    return member(id).map(Node::getRegion).orElse("");
  }

  /** Returns a member's status, unless it is silent or another process has its address. */
  Optional<GetNodeStatusResponse> status(String id) {
    String disk = member(id).map(Node::getIncarnation).orElse("");
    return Optional.ofNullable(statuses.get(id))
        .filter(status -> status.getNodeId().equals(id) && status.getIncarnation().equals(disk));
  }

  /** Returns why a node counts toward no quorum, or empty if it is healthy. */
  Optional<String> problem(String id) {
    GetNodeStatusResponse status = status(id).orElse(null);
    if (status == null) {
      return Optional.of(member(id).isPresent() ? "does not respond" : "is a lost disk");
    }
    if (status.getDiskStalled()) {
      return Optional.of("has a stalled disk");
    }
    if (status.getWritesRefusedForDisk()) {
      return Optional.of("has a full disk");
    }
    return status.getReady()
        ? Optional.empty()
        : Optional.of("is not ready: " + status.getNotReadyBecause());
  }

  /** Returns false if either node reports that it cannot reach the other. */
  boolean areLinked(String one, String other) {
    return reaches(one, other) && reaches(other, one);
  }

  /** Release 4 reports only which regions it reaches, and earlier releases report nothing. */
  private boolean reaches(String from, String to) {
    GetNodeStatusResponse status =
        statuses.getOrDefault(from, GetNodeStatusResponse.getDefaultInstance());
    return !status.getUnreachableList().contains(to)
        && status.getRegionLinksList().stream()
            .noneMatch(link -> !link.getReachable() && link.getRegion().equals(regionOf(to)));
  }

  /** Returns true if a member knows of later metadata, which may place replicas elsewhere. */
  boolean isOutdated() {
    return statuses.keySet().stream()
        .flatMap(id -> status(id).stream())
        .anyMatch(status -> status.getEpoch() > cluster.getEpoch());
  }
}
