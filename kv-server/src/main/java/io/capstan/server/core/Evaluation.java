package io.capstan.server.core;

import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of evaluating one shard's steps of a transaction, without changing any row.
 *
 * @param outcome a part for each step, or the transaction's outcome if a step failed
 * @param locks the lock and effect of each step; empty if a step failed
 */
public record Evaluation(WriteOutcome outcome, List<Intent.Lock> locks) {
  /**
   * Evaluates steps with distinct keys at a shard time. Writes get the version {@link
   * Steps#UNDECIDED}.
   */
  public static Evaluation of(
      List<TransactionStep> steps, Function<TransactionStep, @Nullable Row> rows, long nowMillis) {

    WriteOutcome.Builder outcome = Outcomes.DONE.toBuilder();
    List<Intent.Lock> locks = new ArrayList<>(steps.size());
    for (TransactionStep step : steps) {
      Row current = Transition.readsCurrent(step.getWrite()) ? rows.apply(step) : null;
      AppliedWrite applied = Transition.apply(step.getWrite(), current, Steps.UNDECIDED, nowMillis);
      if (!applied.outcome().getApplied()) {
        return failed(step, applied.outcome());
      }
      outcome.addParts(applied.outcome());
      locks.add(lock(step, current != null && current.expiryMillis() != 0, applied.effect()));
    }
    return new Evaluation(outcome.build(), locks);
  }

  static Evaluation failed(TransactionStep step, WriteOutcome failure) {
    return new Evaluation(Steps.failedAt(step, failure), List.of());
  }

  private static Intent.Lock lock(TransactionStep step, boolean expires, Effect effect) {
    Intent.Lock.Builder lock =
        Intent.Lock.newBuilder()
            .setKeyspaceIncarnation(step.getKeyspaceIncarnation())
            .setKey(step.getWrite().getKey())
            // No reader may see a validated row expire before the commit point.
            .setExclusive(Steps.writes(step) || expires);
    if (effect instanceof Effect.Store store) {
      lock.setPut(store.row().payload()).setExpiryMillis(store.row().expiryMillis());
    } else if (effect instanceof Effect.Remove) {
      lock.setDelete(true);
    }
    return lock.build();
  }
}
