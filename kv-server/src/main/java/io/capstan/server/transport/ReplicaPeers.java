package io.capstan.server.transport;

import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import java.util.concurrent.CompletionStage;

/** The transport to other nodes' replicas; see {@link ReplicaLinks}. Thread-safe. */
public interface ReplicaPeers extends AutoCloseable {
  /** Returns true if the member's replicas currently appear reachable. */
  boolean isReachable(String nodeId);

  /**
   * Sends a request to a member's replicas. The stage fails immediately with UNAVAILABLE if the
   * member is unreachable, and with the replica's error if the request is rejected. If the
   * connection breaks, the failure does not tell whether the request was executed. Dependent
   * actions must not block.
   *
   * @param request the request, without an ID
   */
  CompletionStage<ReplicaAnswer> replicate(String nodeId, ReplicaRequest.Builder request);

  @Override
  void close();
}
