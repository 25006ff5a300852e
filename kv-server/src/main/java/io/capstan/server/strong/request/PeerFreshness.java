package io.capstan.server.strong.request;

import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import java.util.concurrent.CompletionStage;

/** A transport for freshness probes, which ask a leader for its commit index. */
@FunctionalInterface
public interface PeerFreshness {
  /**
   * Sends a request without blocking.
   *
   * @return the response; fails if the node is unreachable or does not respond within seconds, so
   *     that the probe can be repeated
   */
  CompletionStage<FreshnessResponse> freshness(String nodeId, FreshnessRequest request);
}
