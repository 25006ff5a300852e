package io.capstan.server.strong.shard;

import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.request.PeerFreshness;
import java.util.concurrent.CompletionStage;

/**
 * Freshness probes that share the stream of a peer's Raft messages. Thread-safe; never blocks.
 *
 * @param unary is used while nodes of earlier releases may be running
 */
public record StreamedFreshness(RaftHost raft, MembershipView view, PeerFreshness unary)
    implements PeerFreshness {
  @Override
  public CompletionStage<FreshnessResponse> freshness(String nodeId, FreshnessRequest request) {
    return view.members().stream()
        .filter(node -> node.getId().equals(nodeId))
        .findFirst()
        .filter(node -> view.get().supports(Feature.FOLLOWER_READS))
        .map(node -> raft.freshness(node.getRaftAddress(), request))
        .orElseGet(() -> unary.freshness(nodeId, request));
  }
}
