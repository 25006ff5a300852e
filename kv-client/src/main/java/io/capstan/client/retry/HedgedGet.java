package io.capstan.client.retry;

import io.capstan.runtime.Futures;
import io.capstan.v1.Node;
import org.jspecify.annotations.Nullable;

/**
 * The state that a get shares with the sweep and with its hedge, which is a second call to other
 * nodes. {@link Hedges} has the policy. Thread-safe.
 */
final class HedgedGet {
  /** Null if the get cannot be hedged or already was. */
  private volatile @Nullable Pending pending;

  private volatile @Nullable Call hedge;

  /** The node that the hedge has tried last. */
  private volatile @Nullable String hedgeNodeId;

  /**
   * An attempt that is waiting for a single node and is hedged at {@code untilNanos}.
   *
   * @param attempts the number of attempts so far, including this one
   */
  record Pending(String nodeId, int attempts, long untilNanos) {}

  /** Records the original call's current attempt, or null if that must not be hedged. */
  void originalSent(@Nullable Pending attempt) {
    pending = hedge == null ? attempt : null;
  }

  void hedgeSent(Node to) {
    hedgeNodeId = to.getId();
  }

  /** Returns the attempt whose hedge delay has passed, or null. */
  @Nullable Pending dueAt(long nowNanos) {
    Pending attempt = pending;
    return attempt != null && nowNanos - attempt.untilNanos() >= 0 ? attempt : null;
  }

  /** Starts the hedge. Called only by the sweep. */
  void start(Call second) {
    hedge = second;
    pending = null;
    Futures.ignoreFailure(second.start()); // the original call has returned the same future
  }

  /** Keeps the original call from the node that the hedge is waiting for. */
  void skipHedgedNode(CallRoute route) {
    Call second = hedge;
    String nodeId = second == null || second.hasEnded() ? null : hedgeNodeId;
    if (nodeId != null) {
      route.skip(nodeId);
    }
  }
}
