package io.capstan.server.frontend.console;

import io.capstan.diagnosis.Diagnosis;
import io.capstan.diagnosis.Observations;
import io.capstan.diagnosis.Problem;
import io.capstan.diagnosis.Problem.Severity;
import io.capstan.ring.RegionPair;
import io.capstan.server.frontend.grpc.ClusterDiscovery;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Optional;

/** The cluster as {@code askedNode} sees it, with the members' statuses in cluster state order. */
record ClusterAnswers(ClusterState state, String askedNode, List<Member> members, long nowMillis) {
  List<RegionPair> regionPairs() {
    return RegionPair.of(statuses());
  }

  List<GetNodeStatusResponse> statuses() {
    return members.stream().flatMap(member -> member.status().stream()).toList();
  }

  /** Returns the problems that the requested parts of the statuses reveal. */
  Diagnosis diagnosis() {
    if (!state.formed()) {
      String text = "Node %s has not joined a cluster yet.".formatted(askedNode);
      String remedy = "Start the other nodes, and see this node's log.";
      return new Diagnosis(
          List.of(new Problem(Severity.CRITICAL, askedNode, text, remedy)), List.of());
    }
    var cluster = ClusterDiscovery.describe(askedNode, state, shard -> "", node -> node);
    return Diagnosis.of(new Observations(cluster, statuses(), nowMillis));
  }

  /** A member with its status, or with the reason why it did not respond. */
  record Member(Node node, Optional<GetNodeStatusResponse> status, String failureReason) {
    String id() {
      return node.getId();
    }
  }
}
