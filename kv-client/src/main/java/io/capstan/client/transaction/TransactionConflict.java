package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.client.util.Printed;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The step whose condition failed, because its row or range changed after it was read. */
public record TransactionConflict(Transact.Step step) {
  static Optional<TransactionConflict> of(List<Transact.Step> steps, TransactResult result) {
    return result.getApplied()
        ? Optional.empty()
        : Optional.of(new TransactionConflict(steps.get(result.getFailedStep())));
  }

  /** Returns the row that changed, or null for a range. */
  @Nullable TransactionKey key() {
    return step.hasCheckRange() ? null : TransactionKey.of(step);
  }

  public String describe() {
    if (!step.hasCheckRange()) {
      return TransactionKey.of(step).describe();
    }
    ByteString start = step.getCheckRange().getStart();
    return "the range from %s of keyspace '%s'"
        .formatted(
            start.isEmpty() ? "the start" : "key " + Printed.bytes(start.toByteArray()),
            step.getKeyspace());
  }
}
