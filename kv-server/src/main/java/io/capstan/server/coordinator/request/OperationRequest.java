package io.capstan.server.coordinator.request;

import io.capstan.server.observability.tracing.Span;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;

/**
 * A received operation with its caller and deadline.
 *
 * @param user the caller's name, or empty if authentication is disabled
 * @param deadlineNanos the deadline on the node's {@link io.capstan.runtime.Ticker}
 * @param span the trace span of this node's work on the operation
 */
public record OperationRequest(
    RequestContext context,
    OperationHeader header,
    Operation operation,
    String user,
    long deadlineNanos,
    Span span) {

  public OperationRequest(
      RequestContext context,
      OperationHeader header,
      Operation operation,
      String user,
      long deadlineNanos) {
    this(context, header, operation, user, deadlineNanos, Span.none());
  }

  /** Returns true if the caller knows the placement, and so sends and merges token fragments. */
  public boolean isRouted() {
    return context.getEpoch() != 0;
  }

  public OperationRequest with(OperationHeader other) {
    return new OperationRequest(context, other, operation, user, deadlineNanos, span);
  }

  public OperationRequest with(Operation other) {
    return new OperationRequest(context, header, other, user, deadlineNanos, span);
  }

  public OperationRequest with(Span other) {
    return new OperationRequest(context, header, operation, user, deadlineNanos, other);
  }
}
