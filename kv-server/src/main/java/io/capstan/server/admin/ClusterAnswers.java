package io.capstan.server.admin;

import io.capstan.server.membership.ClusterState;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Optional;

/**
 * One node's view of the cluster, with the status reported by each member. Immutable.
 *
 * @param askedNode the id of the node that collected the statuses
 * @param members the members, in the order of the cluster state
 */
record ClusterAnswers(ClusterState state, String askedNode, List<Member> members) {
  /**
   * A member and its reported status.
   *
   * @param status the status, or empty if the member did not respond
   * @param silentBecause the reason why the member did not respond, or empty if it did
   */
  record Member(Node node, Optional<GetNodeStatusResponse> status, String silentBecause) {
    String id() {
      return node.getId();
    }
  }
}
