package io.capstan.server.core;

import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.DecimalNumber;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of evaluating one shard's steps of a transaction, without changing any row.
 *
 * @param outcome a part for each step, or the transaction's outcome if a step failed
 * @param locks the lock and effect of each step with a key; empty if a step failed
 */
public record Evaluation(WriteOutcome outcome, List<Intent.Lock> locks) {
  /**
   * The state of the shard apart from its rows.
   *
   * @param format3 true if locks may have the fields that release 3 would not store
   * @param format4 true if reads of a row with a TTL share its lock; see {@link ExpiringChecks}
   */
  record Context(
      ShardTime time, LogVersion version, Escrow escrow, boolean format3, boolean format4) {}

  /**
   * Evaluates steps, whose keys are distinct within each member, at a shard time. Writes get the
   * version {@link Steps#UNDECIDED}.
   *
   * <p>Ranges are assumed to hold, and pending additions are ignored. With a range or bounds, the
   * result is therefore only a prediction.
   */
  public static Evaluation of(
      List<TransactionStep> steps, Function<TransactionStep, @Nullable Row> rows, long nowMillis) {
    return of(
        steps,
        rows,
        new Context(new ShardTime(nowMillis, 0, 0), Steps.UNDECIDED, new Escrow(), true, true));
  }

  /** Evaluates all steps but the ranges, which are left to {@link RangeScans}. */
  static Evaluation of(
      List<TransactionStep> steps, Function<TransactionStep, @Nullable Row> rows, Context at) {
    WriteOutcome.Builder outcome = Outcomes.DONE.toBuilder();
    List<Intent.Lock> locks = new ArrayList<>(steps.size());
    boolean combined = !steps.isEmpty() && steps.get(steps.size() - 1).getMember() > 0;
    Map<Claim.Key, Intent.Lock> latest = new HashMap<>();
    for (TransactionStep step : steps) {
      WriteOutcome part = Outcomes.DONE;
      if (!step.hasRange()) {
        var lock =
            Intent.Lock.newBuilder()
                .setKeyspaceIncarnation(step.getKeyspaceIncarnation())
                .setKey(step.getWrite().getKey())
                .setMember(step.getMember());
        Intent.Lock earlier = combined ? latest.get(Claim.Key.of(step)) : null;
        part = earlier == null ? first(step, rows, at, lock) : following(step, earlier, at, lock);
        locks.add(lock.build());
        if (combined) {
          latest.put(Claim.Key.of(step), locks.get(locks.size() - 1));
        }
      }
      if (!part.getApplied()) {
        return failed(step, part);
      }
      outcome.addParts(part);
    }
    return new Evaluation(outcome.build(), locks);
  }

  static Evaluation failed(TransactionStep step, WriteOutcome failure) {
    return new Evaluation(Steps.failedAt(step, failure), List.of());
  }

  /** Evaluates a step on the stored row, and fills in its lock. */
  private static WriteOutcome first(
      TransactionStep step,
      Function<TransactionStep, @Nullable Row> rows,
      Context at,
      Intent.Lock.Builder lock) {
    Row current = Transition.readsCurrent(step.getWrite()) ? rows.apply(step) : null;
    return step.hasBounds()
        ? boundedIncrement(step, current, at, lock)
        : plain(step, current, at, lock);
  }

  /** Evaluates an increment on an earlier member's sum, whose expiry a commit may postpone. */
  private static WriteOutcome following(
      TransactionStep step, Intent.Lock earlier, Context at, Intent.Lock.Builder lock) {
    if (earlier.hasTtlStartMillis()) {
      lock.setTtlStartMillis(earlier.getTtlStartMillis());
    }
    Row sum = new Row(0, earlier.getExpiryMillis(), Steps.UNDECIDED, earlier.getPut());
    return plain(step, sum, at, lock);
  }

  /** Evaluates a step regardless of its bounds, and fills in its lock. */
  private static WriteOutcome plain(
      TransactionStep step, @Nullable Row current, Context at, Intent.Lock.Builder lock) {
    AppliedWrite applied =
        Transition.apply(step.getWrite(), current, Steps.UNDECIDED, at.time.millis());
    boolean expires = current != null && current.expiryMillis() != 0;
    lock.setExclusive(Steps.writes(step) || (expires && !at.format4));
    if (applied.effect() instanceof Effect.Store store) {
      lock.setPut(store.row().payload()).setExpiryMillis(store.row().expiryMillis());
    } else if (applied.effect() instanceof Effect.Remove) {
      lock.setDelete(true);
    }
    if (at.format3) {
      Row live = live(current, at);
      lock.setReadExpiryMillis(live == null ? 0 : live.expiryMillis());
      if (lock.getExpiryMillis() != 0 && (live == null || !keepsExpiry(step.getWrite()))) {
        lock.setTtlStartMillis(at.time.toWall(at.time.millis()));
      }
    }
    return applied.outcome();
  }

  /** Evaluates a bounded increment, which shares its lock if the row exists and has no TTL. */
  private static WriteOutcome boundedIncrement(
      TransactionStep step, @Nullable Row current, Context at, Intent.Lock.Builder lock) {
    Row live = live(current, at);
    OptionalLong stored = live == null ? OptionalLong.of(0) : DecimalNumber.parse(live.payload());
    if (stored.isEmpty()) {
      return plain(step, live, at, lock); // NOT_A_NUMBER
    }
    Write write = step.getWrite();
    long delta = write.hasIncrement() ? write.getIncrement() : write.getIncrementOrBegin();
    Claim.Key key = Claim.Key.of(step);
    Intent.Addition addition = at.escrow.addition(key, delta, step.getBounds(), at.version);
    if (live != null && live.expiryMillis() == 0) {
      lock.setAddition(addition);
    } else {
      var unused = plain(step, live, at, lock);
    }
    return at.escrow.test(key, stored.getAsLong(), addition);
  }

  private static @Nullable Row live(@Nullable Row row, Context at) {
    return row != null && row.isLiveAt(at.time.millis()) ? row : null;
  }

  private static boolean keepsExpiry(Write write) {
    return write.getKeepExpiry() || write.hasIncrement() || write.hasIncrementOrBegin();
  }
}
