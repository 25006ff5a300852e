package io.capstan.server.api;

import io.capstan.error.CapstanException;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Role;
import java.util.concurrent.CompletionStage;

/**
 * Operations as they are served whatever way they come in: validated, allowed, and then carried
 * out.
 *
 * <p>Thread safety: safe for use by several threads. {@link #execute} may read from disk.
 */
public final class CheckedOperations {
  private final Coordinator coordinator;
  private final Access access;

  CheckedOperations(Coordinator coordinator, Access access) {
    this.coordinator = coordinator;
    this.access = access;
  }

  /**
   * Carries out one operation. The future never fails: what the coordinator refuses is an outcome.
   *
   * @throws CapstanException when the operation is malformed, or not allowed to the caller
   */
  public CompletionStage<Response> execute(Caller caller, Request request) {
    check(caller, request);
    return coordinator.execute(request);
  }

  /** The same for an operation that has waited for a worker since it arrived. */
  CompletionStage<Response> execute(Caller caller, Request request, long arrivedNanos) {
    check(caller, request);
    return coordinator.execute(request, arrivedNanos);
  }

  private void check(Caller caller, Request request) {
    Validation.check(request.header(), request.operation());
    check(caller, request.context(), request.header(), request.operation());
  }

  /**
   * Checks that a caller may do something now.
   *
   * @throws CapstanException UNAUTHENTICATED, PERMISSION_DENIED, EPOCH_STALE
   */
  void check(Caller caller, RequestContext context, OperationHeader header, Operation operation) {
    try {
      access.check(caller, need(caller, header, operation));
    } catch (CapstanException refusal) {
      coordinator.checkKnows(context); // it may have been allowed a moment ago
      throw refusal;
    }
  }

  private Need need(Caller caller, OperationHeader header, Operation operation) {
    if (operation.hasOpenSession() || operation.hasFindOutcome()) {
      // A session is the shard's, not a keyspace's.
      return access.onlyBacksUp(caller)
          ? Need.of(Role.ROLE_WRITE, header.getKeyspace())
          : Need.KNOWN;
    }
    return Need.of(
        Coordinator.isWrite(operation) ? Role.ROLE_WRITE : Role.ROLE_READ, header.getKeyspace());
  }
}
