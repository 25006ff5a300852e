package io.capstan.server.strong.shard;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.request.PeerTerms;
import io.capstan.v1.Node;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Term checks that share the stream of a peer's Raft messages. Thread-safe; never blocks.
 *
 * @param unary reaches the nodes of releases 1 and 2, which have no such stream
 */
public record StreamedTermChecks(RaftHost raft, MembershipView view, PeerTerms unary)
    implements PeerTerms {
  @Override
  public CompletionStage<TermCheckResponse> termCheck(String nodeId, TermCheckRequest request) {
    for (Node member : view.members()) {
      if (member.getId().equals(nodeId)) {
        return raft.termCheck(member.getRaftAddress(), request)
            .exceptionallyCompose(failure ->
                failure.getCause() instanceof UnsupportedOperationException
                    ? unary.termCheck(nodeId, request)
                    : CompletableFuture.failedStage(failure));
      }
    }
    return CompletableFuture.failedStage(
        CapstanException.of(Failure.UNAVAILABLE, "node " + nodeId + " is not a known member"));
  }
}
