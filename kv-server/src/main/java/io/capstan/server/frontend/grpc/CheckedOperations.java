package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.TransactSteps;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.gateway.LocalOperations;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Role;
import java.util.concurrent.CompletionStage;

/**
 * The entry point that validates, authorizes and executes operations from any front end.
 * Thread-safe; {@link #execute} may read from disk.
 */
public final class CheckedOperations implements LocalOperations {
  private final Coordinator coordinator;
  private final Access access;

  public CheckedOperations(Coordinator coordinator, Access access) {
    this.coordinator = coordinator;
    this.access = access;
  }

  @Override
  public CompletionStage<OperationResponse> execute(OperationRequest request, long arrivedNanos) {
    return coordinator.execute(request, arrivedNanos);
  }

  @Override
  public void check(Caller caller, OperationRequest request) {
    Validation.check(request.header(), request.operation());
    check(caller, request.context(), request.header(), request.operation());
  }

  /** Authorizes the operation, or throws UNAUTHENTICATED, PERMISSION_DENIED or EPOCH_STALE. */
  void check(Caller caller, RequestContext context, OperationHeader header, Operation operation) {
    Validation.checkName("cluster id", context.getClusterId());
    Validation.checkName("user name", caller.name());
    Validation.checkName("caller address", caller.address());
    try {
      if (operation.hasTransact()) {
        operation.getTransact().getStepsList().stream()
            .map(step ->
                Need.of(
                    TransactSteps.writes(step) || operation.getTransact().hasReserve()
                        ? Role.ROLE_WRITE
                        : Role.ROLE_READ,
                    TransactSteps.keyspace(header, step)))
            .distinct()
            .forEach(need -> access.check(caller, need));
      } else {
        access.check(caller, need(caller, header, operation));
      }
    } catch (CapstanException refusal) {
      coordinator.checkKnows(context); // this node may not have seen a recent grant yet
      throw refusal;
    }
  }

  private Need need(Caller caller, OperationHeader header, Operation operation) {
    if (OperationTraits.isOnSession(operation)) {
      // Sessions belong to a shard, not to a keyspace.
      return access.onlyBacksUp(caller)
          ? Need.of(Role.ROLE_WRITE, header.getKeyspace())
          : Need.KNOWN;
    }
    if (operation.getReadChanges().hasFeed() && access.backsUp(caller)) {
      return Need.of(Role.ROLE_BACKUP, ""); // kv backup follow
    }
    return Need.of(
        OperationTraits.mutates(operation) ? Role.ROLE_WRITE : Role.ROLE_READ,
        header.getKeyspace());
  }
}
