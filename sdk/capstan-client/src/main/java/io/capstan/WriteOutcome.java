package io.capstan;

import io.capstan.client.WriteResult;
import io.capstan.v1.HistoryResult;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a write, as returned by {@link Capstan#outcome}, {@link PendingWrite#answer} and
 * {@link Keyspace#deleteWithOutcome}. The result fields are present where they apply and are known.
 *
 * @param version the version written or, if a condition failed, the version of the existing row
 * @param existed whether a delete, touch or get-and-set found a row
 * @param number the new value after an increment, or the number of rows deleted from a range
 * @param reason a human-readable explanation of why the write was not applied or its outcome is
 *     unknown; empty if it was applied
 */
public record WriteOutcome(
    State state,
    Optional<Version> version,
    Optional<Boolean> existed,
    OptionalLong number,
    String reason) {
  /** Whether a write was applied. */
  public enum State {
    /** The write was applied. */
    APPLIED,
    /** The write was not applied and never will be. */
    NOT_APPLIED,
    /** The cluster has no record of the write. Read the row to find out. */
    UNKNOWN
  }

  static WriteOutcome of(io.capstan.client.WriteOutcome found) {
    if (found instanceof io.capstan.client.WriteOutcome.Done done) {
      return answered(done.result());
    }
    return found instanceof io.capstan.client.WriteOutcome.Never never
        ? of(State.NOT_APPLIED, never.reason())
        : of(State.UNKNOWN, ((io.capstan.client.WriteOutcome.Unknown) found).reason());
  }

  /** Converts a write's result object, from this library or from the low-level client. */
  static WriteOutcome answered(@Nullable Object answer) {
    if (answer instanceof WriteResult.CompareAndSet cas) {
      return conditional(cas.outcome().applied(), cas.outcome().version().map(Version::new));
    }
    if (answer instanceof WriteResult.Batch batch) {
      return conditional(batch.outcome().applied(), Batch.version(batch.outcome()));
    }
    if (answer instanceof WriteResult.Commit commit) {
      return conditional(commit.applied(), Optional.empty());
    }
    if (answer instanceof WriteResult.History history) {
      return answered(history.result());
    }
    if (answer instanceof HistoryResult history && history.hasTransaction()) {
      return branch(history.getTransaction().getSucceeded());
    }
    if (answer instanceof Transaction.Result<?, ?> transaction) {
      return branch(transaction.succeeded());
    }
    if (answer instanceof Conditional<?> conditional) {
      return conditional(conditional.applied(), conditional.version());
    }
    if (answer instanceof PutAllResult<?> all && !all.failed().isEmpty()) {
      return of(State.NOT_APPLIED, "some of the rows were not put");
    }
    WriteOutcome applied = of(State.APPLIED, "");
    if (answer instanceof WriteResult.Put put) {
      return applied.with(new Version(put.version(), put.superseded()));
    }
    if (answer instanceof Version version) {
      return applied.with(version);
    }
    if (answer instanceof WriteResult.Delete delete) {
      WriteOutcome deleted = applied.existed(delete.existed());
      return delete.version().length == 0
          ? deleted
          : deleted.with(new Version(delete.version(), delete.superseded()));
    }
    if (answer instanceof Boolean existed) {
      return applied.existed(existed);
    }
    if (answer instanceof WriteResult.Increment increment) {
      return applied.with(new Version(increment.version())).number(increment.value());
    }
    if (answer instanceof WriteResult.Touch touch) {
      return applied.with(new Version(touch.version())).existed(touch.existed());
    }
    if (answer instanceof WriteResult.GetAndSet swap) {
      return applied.with(new Version(swap.version())).existed(swap.oldValue().isPresent());
    }
    if (answer instanceof WriteResult.DeleteRange range) {
      return applied.number(range.deleted());
    }
    return answer instanceof Long number ? applied.number(number) : applied;
  }

  private static WriteOutcome conditional(boolean applied, Optional<Version> version) {
    return new WriteOutcome(
        applied ? State.APPLIED : State.NOT_APPLIED,
        version,
        Optional.empty(),
        OptionalLong.empty(),
        applied ? "" : "its condition did not hold");
  }

  private static WriteOutcome branch(boolean succeeded) {
    return succeeded
        ? of(State.APPLIED, "")
        : of(State.NOT_APPLIED, "a comparison did not hold, and the other branch was taken");
  }

  private static WriteOutcome of(State state, String reason) {
    return new WriteOutcome(
        state, Optional.empty(), Optional.empty(), OptionalLong.empty(), reason);
  }

  private WriteOutcome with(Version written) {
    return new WriteOutcome(state, Optional.of(written), existed, number, reason);
  }

  private WriteOutcome existed(boolean row) {
    return new WriteOutcome(state, version, Optional.of(row), number, reason);
  }

  private WriteOutcome number(long sum) {
    return new WriteOutcome(state, version, existed, OptionalLong.of(sum), reason);
  }

  /**
   * Returns true if an EVENTUAL keyspace acknowledged the put or delete but {@linkplain
   * Version#superseded discarded} it in favor of a later write. The state is APPLIED in that case.
   */
  public boolean superseded() {
    return version.filter(Version::superseded).isPresent();
  }

  /** Returns true if the write is known to have been applied. */
  public boolean isApplied() {
    return state == State.APPLIED;
  }
}
