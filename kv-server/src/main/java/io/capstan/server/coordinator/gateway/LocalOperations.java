package io.capstan.server.coordinator.gateway;

import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.security.Caller;
import java.util.concurrent.CompletionStage;

/** This node's own request checks and coordinator. Thread-safe. */
public interface LocalOperations {
  /** Throws a {@code CapstanException} if the request is malformed or not authorized. */
  void check(Caller caller, OperationRequest request);

  /**
   * Executes a checked request that has been queued since {@code arrivedNanos}. May read from disk.
   * The stage never fails: errors are reported in the outcome.
   */
  CompletionStage<OperationResponse> execute(OperationRequest request, long arrivedNanos);
}
