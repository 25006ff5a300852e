package io.capstan.server.strong.request;

import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import java.util.concurrent.CompletionStage;

/** A transport for term checks, which ask other nodes for their replicas' current terms. */
@FunctionalInterface
public interface PeerTerms {
  /**
   * Sends a request without blocking.
   *
   * @return the response; fails or never completes if the node is unreachable
   */
  CompletionStage<TermCheckResponse> termCheck(String nodeId, TermCheckRequest request);
}
