package io.capstan.server.coordinator.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.history.TransactionResults;
import io.capstan.v1.Error;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;

/** The result of an operation. Errors are also outcomes; see {@link Outcome#getError}. */
public record OperationResponse(OutcomeHeader header, Outcome outcome) {
  public static OperationResponse refused(Error error) {
    return new OperationResponse(
        OutcomeHeader.getDefaultInstance(), Outcome.newBuilder().setError(error).build());
  }

  /** Drops the rows of an applied transaction. The etcd API then reads them from the history. */
  public OperationResponse withoutRows(String reason) {
    Outcome.Builder reduced = outcome.toBuilder();
    var result = reduced.getHistoryWriteBuilder();
    result.setTransaction(
        TransactionResults.withoutRows(result.getTransaction()).toBuilder().setRowsMissing(reason));
    return new OperationResponse(header, reduced.build());
  }

  /** Returns this response to a write that an earlier attempt may have stored. */
  public OperationResponse afterEarlierAttempt() {
    return outcome.hasError()
        ? refused(afterEarlierAttempt(CapstanException.from(outcome.getError())).error())
        : this;
  }

  /** Returns the error to report for a write that an earlier attempt may have stored. */
  public static CapstanException afterEarlierAttempt(CapstanException failure) {
    return failure.failure().definite()
        ? CapstanException.of(
            Failure.OUTCOME_UNKNOWN,
            "the write may have been stored by an earlier attempt: " + failure.error().getMessage())
        : failure;
  }
}
