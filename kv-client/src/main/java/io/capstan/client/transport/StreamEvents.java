package io.capstan.client.transport;

import io.capstan.v1.RequestContext;
import io.capstan.v1.ResponseFrame;

/** The callbacks from a node's stream to the rest of the client. Must not block. */
public interface StreamEvents {
  /** Returns the cluster identity and epoch to send with each request frame. */
  RequestContext context();

  /** Called when a response frame arrives, before its responses are delivered. */
  void frameArrived(ResponseFrame frame);
}
