package io.capstan.server.coordinator.strong;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.TransactSteps;
import io.capstan.v1.Transact;

/** The validation of locking reads (protocols/transactions.md R26). */
final class ReserveRequests {
  private ReserveRequests() {}

  /** Throws INVALID_ARGUMENT unless a valid transaction is also a valid locking read. */
  static void check(Transact request) {
    require(request.getReserve().getId() != 0, "needs a random id other than 0");
    require(!TransactSteps.usesHeldSnapshot(request), "cannot use a held snapshot");
    for (Transact.Step step : request.getStepsList()) {
      require(
          step.hasGet() || (step.hasCheckRange() && step.getCheckRange().getRowsCount() == 0),
          "may have only gets, and range checks without rows");
    }
    int steps = request.getStepsCount();
    require(
        request.getReserve().getExclusiveCount() <= steps, "may list each step once as exclusive");
    for (int position : request.getReserve().getExclusiveList()) {
      require(
          position >= 0 && position < steps && request.getSteps(position).hasGet(),
          "may list only the positions of its gets as exclusive");
    }
  }

  private static void require(boolean condition, String rule) {
    if (!condition) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "a locking read " + rule);
    }
  }
}
