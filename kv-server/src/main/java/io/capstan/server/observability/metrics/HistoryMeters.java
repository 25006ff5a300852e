package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.micrometer.core.instrument.Counter;
import java.util.function.Function;

/** Counters of watch and lease requests. Thread-safe. */
public final class HistoryMeters {
  private final Counter changes;
  private final Counter compacted;
  private final Counter grants;
  private final Counter renewals;
  private final Counter lateRenewals;
  private final Counter revocations;

  HistoryMeters(Function<Metric, Counter> register) {
    changes = register.apply(Metric.WATCH_CHANGES);
    compacted = register.apply(Metric.WATCH_COMPACTED);
    grants = register.apply(Metric.LEASE_GRANTS);
    renewals = register.apply(Metric.LEASE_RENEWALS);
    lateRenewals = register.apply(Metric.LEASE_LATE_RENEWALS);
    revocations = register.apply(Metric.LEASE_REVOCATIONS);
  }

  /** Records a completed operation if it concerns a watch or a lease. */
  public void record(Operation operation, Outcome outcome) {
    if (outcome.hasError()) {
      failed(operation, Failure.of(outcome.getError().getCode()));
    } else if (operation.hasReadChanges()) {
      changes.increment(outcome.getReadChanges().getChangesCount());
    } else if (operation.hasHistoryWrite()) {
      applied(operation.getHistoryWrite());
    }
  }

  private void applied(HistoryWrite write) {
    switch (write.getKindCase()) {
      case GRANT -> grants.increment();
      case KEEP_ALIVE -> renewals.increment();
      case REVOKE -> revocations.increment();
      case TRANSACTION, COMPACT, KIND_NOT_SET -> {}
    }
  }

  private void failed(Operation operation, Failure failure) {
    if (failure == Failure.REVISION_COMPACTED && operation.hasReadChanges()) {
      compacted.increment();
    } else if (failure == Failure.LEASE_UNKNOWN && operation.getHistoryWrite().hasKeepAlive()) {
      lateRenewals.increment();
    }
  }
}
