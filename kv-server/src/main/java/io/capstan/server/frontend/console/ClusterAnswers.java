package io.capstan.server.frontend.console;

import io.capstan.ring.RegionPair;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Optional;

/** The cluster as {@code askedNode} sees it, with the members' statuses in cluster state order. */
record ClusterAnswers(ClusterState state, String askedNode, List<Member> members) {
  List<RegionPair> regionPairs() {
    return RegionPair.of(members.stream().flatMap(member -> member.status().stream()).toList());
  }

  /** A member with its status, or with the reason why it did not respond. */
  record Member(Node node, Optional<GetNodeStatusResponse> status, String failureReason) {
    String id() {
      return node.getId();
    }
  }
}
