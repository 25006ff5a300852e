package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.Token;
import io.capstan.version.LogVersion;
import java.util.List;

/**
 * Functions on the steps of a transaction and their outcomes. A transaction's outcome has the form
 * of a batch's, so that a batch can be retried after a split or merge has changed how it executes.
 */
public final class Steps {
  /** The slice of all keys in pinned keyspaces, which never migrates. */
  public static final int PINNED_SLICE = Token.SLICES;

  /** The outcome before any step has been evaluated. */
  public static final WriteOutcome NONE_YET = WriteOutcome.newBuilder().setApplied(true).build();

  /** The outcome of a request that could not get its locks. It is never recorded. */
  public static final WriteOutcome CONFLICT =
      WriteOutcome.newBuilder()
          .setError(Failure.UNAVAILABLE.proto())
          .setMessage(
              "a transaction or a backup has locked the rows; try again, and check kv status if this persists")
          .setConflict(true)
          .build();

  /**
   * The conflict of a bounded increment that cannot share its lock. The request must queue with its
   * {@link Claim#escalated} claim, so that the pending increments drain.
   */
  public static final WriteOutcome ESCALATE = CONFLICT.toBuilder().setEscalate(true).build();

  /** The placeholder for the version of a transaction's writes, until the decision chooses it. */
  public static final LogVersion UNDECIDED = new LogVersion(0, 0);

  private static final ByteString UNDECIDED_BYTES = ByteString.copyFrom(UNDECIDED.toBytes());

  private Steps() {}

  public static boolean writes(TransactionStep step) {
    return switch (step.getWrite().getKindCase()) {
      case CHECK, GET -> false;
      case PUT,
          DELETE,
          COMPARE_AND_SET,
          INCREMENT,
          INCREMENT_OR_BEGIN,
          TOUCH,
          GET_AND_SET,
          GET_AND_DELETE ->
          true;
      case KIND_NOT_SET -> !step.hasRange();
    };
  }

  public static boolean anyWrites(List<TransactionStep> steps) {
    return steps.stream().anyMatch(Steps::writes);
  }

  /**
   * Returns true if the rows themselves made a step fail, so that the outcome is final. An error
   * with a part is such a failure, whatever its code.
   */
  public static boolean failedOnRows(WriteOutcome outcome) {
    return !outcome.getApplied()
        && (outcome.getErrorValue() == 0
            || outcome.getPartsCount() > 0
            || Failure.of(outcome.getError()).recorded());
  }

  /**
   * Adds the successful outcome of one shard's steps to the transaction's, which keeps the higher
   * version and time.
   */
  public static WriteOutcome merge(
      WriteOutcome whole, List<TransactionStep> steps, WriteOutcome part) {
    WriteOutcome.Builder merged = whole.toBuilder().addAllFloors(part.getFloorsList());
    merged.setTimeMillis(Math.max(whole.getTimeMillis(), part.getTimeMillis()));
    if (ByteString.unsignedLexicographicalComparator()
            .compare(part.getVersion(), whole.getVersion())
        > 0) {
      merged.setVersion(part.getVersion());
    }
    for (int i = 0; i < steps.size(); i++) {
      set(merged, steps.get(i), part.getParts(i));
    }
    return merged.build();
  }

  /** Returns the outcome to record, with the transaction's version in place of each placeholder. */
  public static WriteOutcome decided(WriteOutcome whole) {
    WriteOutcome.Builder outcome = whole.toBuilder().clearTimeMillis();
    outcome.getPartsBuilderList().stream()
        .filter(part -> part.getVersion().equals(UNDECIDED_BYTES))
        .forEach(part -> part.setVersion(whole.getVersion()));
    return outcome.build();
  }

  /** Returns the outcome of a transaction in which a step has failed. */
  public static WriteOutcome failedAt(TransactionStep step, WriteOutcome failure) {
    return failure.getErrorValue() == 0
        ? set(WriteOutcome.newBuilder(), step, failure).build()
        : failure.toBuilder()
            .setMessage("step " + (step.getPosition() + 1) + ": " + failure.getMessage())
            .build();
  }

  private static WriteOutcome.Builder set(
      WriteOutcome.Builder whole, TransactionStep step, WriteOutcome outcome) {
    while (whole.getPartsCount() <= step.getPosition()) {
      whole.addParts(WriteOutcome.getDefaultInstance());
    }
    return whole.setParts(step.getPosition(), outcome);
  }
}
