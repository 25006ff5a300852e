package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.Formats;
import io.capstan.peer.v1.HelloRequest;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.protocol.Feature;
import io.capstan.v1.Node;
import java.util.Optional;

/**
 * This node's side of the handshake that precedes other calls between two nodes. Both ends verify
 * the cluster and the formats: the server checks the request, and the client the response.
 */
public record Greeting(String clusterId, Node self, FormatRanges formats) {
  /** Returns the name of this node's disk, by which a recovery fences it. */
  String peerId() {
    return self.getId() + "." + self.getIncarnation();
  }

  /** Returns the handshake request that this node sends first on a connection. */
  public HelloRequest request() {
    return HelloRequest.newBuilder()
        .setClusterId(clusterId)
        .setNode(self)
        .setFormats(formats.toProto())
        .setMetadataFormat(Feature.LATEST_FORMAT)
        .build();
  }

  /** Returns the reason for rejecting a caller, or empty if it is compatible. */
  public Optional<CapstanException> refusal(HelloRequest request) {
    return refusal(request.getNode(), request.getClusterId(), request.getFormats());
  }

  /** Returns the reason for rejecting a responder, or empty if it is compatible. */
  public Optional<CapstanException> refusal(HelloResponse response) {
    return refusal(response.getNode(), response.getClusterId(), response.getFormats());
  }

  private Optional<CapstanException> refusal(Node node, String theirCluster, Formats theirFormats) {
    if (!theirCluster.equals(clusterId)) {
      return Optional.of(
          CapstanException.of(
              Failure.WRONG_CLUSTER,
              "node %s at %s belongs to cluster \"%s\", node %s to \"%s\"; correct the addresses"
                      .formatted(
                          node.getId(), node.getAddress(), theirCluster, self.getId(), clusterId)
                  + " or the cluster id of one of them"));
    }
    return formats
        .conflict(FormatRanges.of(theirFormats))
        .map(conflict ->
            CapstanException.of(
                Failure.VERSION_UNSUPPORTED,
                "node %s at %s has no format in common with node %s (%s); upgrade the older one"
                    .formatted(node.getId(), node.getAddress(), self.getId(), conflict)));
  }
}
