package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.util.Optional;

/**
 * The node that returned a cluster view.
 *
 * @param address the address that it advertises, or empty if its view does not list it yet
 */
record Responder(String clusterId, long incarnation, String id, String address) {
  static Responder of(GetClusterResponse view) {
    String id = view.getAnsweredBy();
    return new Responder(
        view.getClusterId(), view.getClusterIncarnation(), id, addressOf(id, view));
  }

  private static String addressOf(String id, GetClusterResponse view) {
    return view.getNodesList().stream()
        .filter(node -> node.getId().equals(id))
        .map(Node::getAddress)
        .findAny()
        .orElse("");
  }

  boolean belongsTo(GetClusterResponse cluster) {
    return clusterId.equals(cluster.getClusterId())
        && !ClusterIncarnation.differ(incarnation, cluster.getClusterIncarnation());
  }

  /** Returns the reason why this is not the member at {@code advertised}, or empty if it is. */
  Optional<CapstanException> mismatch(GetClusterResponse cluster, String advertised) {
    if (!belongsTo(cluster)) {
      return Optional.of(
          CapstanException.of(
              Failure.WRONG_CLUSTER,
              "the address leads to a different cluster, named " + clusterId));
    }
    // After an address change, either view may be the newer one.
    return advertised.equals(address) || advertised.equals(addressOf(id, cluster))
        ? Optional.empty()
        : Optional.of(CapstanException.of(Failure.UNAVAILABLE, "the address leads to node " + id));
  }
}
