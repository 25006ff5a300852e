package io.capstan.server.coordinator.request;

import io.capstan.server.observability.stages.Stages;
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
 * @param stages the record of the operation's waits on this node
 */
public record OperationRequest(
    RequestContext context,
    OperationHeader header,
    Operation operation,
    String user,
    long deadlineNanos,
    Span span,
    Stages stages) {

  public OperationRequest(
      RequestContext context,
      OperationHeader header,
      Operation operation,
      String user,
      long deadlineNanos) {
    this(context, header, operation, user, deadlineNanos, Span.none(), Stages.NONE);
  }

  /** Returns true if the caller knows the placement, and so sends and merges token fragments. */
  public boolean isRouted() {
    return context.getEpoch() != 0;
  }

  public OperationRequest with(OperationHeader other) {
    return new OperationRequest(context, other, operation, user, deadlineNanos, span, stages);
  }

  public OperationRequest with(Operation other) {
    return new OperationRequest(context, header, other, user, deadlineNanos, span, stages);
  }

  public OperationRequest with(Span other) {
    return new OperationRequest(context, header, operation, user, deadlineNanos, other, stages);
  }

  public OperationRequest with(Stages other) {
    return new OperationRequest(context, header, operation, user, deadlineNanos, span, other);
  }
}
