package io.capstan.server.transport;

import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.concurrent.CompletionStage;

/** The transport for client operations that another node must serve. Thread-safe; never blocks. */
public interface Forwarder {
  /**
   * Sends an operation once. The forwarder sets the item's id and deadline.
   *
   * @return the node's response; fails with a definite error if the operation was not sent, and
   *     with OUTCOME_UNKNOWN if it was sent but not answered
   */
  CompletionStage<ResponseFrame.Item> forward(
      String nodeId, RequestFrame.Item.Builder item, long deadlineNanos);

  /** Returns true if the last attempt to reach the node failed. */
  boolean isSuspected(String nodeId);
}
