package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.Intent.Addition;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.version.LogVersion;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The pending additions to a shard's rows, for escrow locking (protocols/transactions.md R22). Any
 * of them may have committed already, may commit later, or may abort.
 *
 * <p>A row with pending additions is a number without a TTL. Whichever of them commit, in whichever
 * order, each sum has 64 bits and is within its bounds. Confined to the apply thread.
 */
final class Escrow {
  private final Map<Claim.Key, Map<AttemptId, Addition>> byKey = new HashMap<>();

  void add(Intent intent) {
    for (Intent.Lock lock : intent.getLocksList()) {
      if (lock.hasAddition()) {
        byKey
            .computeIfAbsent(Claim.Key.of(lock), key -> new HashMap<>())
            .put(intent.getAttempt(), lock.getAddition());
      }
    }
  }

  void remove(Intent intent) {
    for (Intent.Lock lock : intent.getLocksList()) {
      Map<AttemptId, Addition> pending = lock.hasAddition() ? byKey.get(Claim.Key.of(lock)) : null;
      if (pending != null && pending.remove(intent.getAttempt()) != null && pending.isEmpty()) {
        byKey.remove(Claim.Key.of(lock));
      }
    }
  }

  private Collection<Addition> pending(Claim.Key key) {
    return byKey.getOrDefault(key, Map.of()).values();
  }

  /** Returns a new addition, with the same minimum version as the row's pending ones. */
  Addition addition(Claim.Key key, long delta, Bounds bounds, LogVersion now) {
    Collection<Addition> others = pending(key);
    return Addition.newBuilder()
        .setDelta(delta)
        .setBounds(bounds)
        .setMinVersion(others.isEmpty() ? now.number() : others.iterator().next().getMinVersion())
        .build();
  }

  /**
   * Tests an addition to a row. It succeeds or fails only if it would do so for every outcome of
   * the pending ones, and otherwise gets {@link Steps#ESCALATE}.
   */
  WriteOutcome test(Claim.Key key, long stored, Addition added) {
    Collection<Addition> others = pending(key);
    Interval values = new Interval(stored, stored);
    for (Addition other : others) {
      values = values.widenedBy(other.getDelta());
    }
    WriteOutcome failure = values.certainFailure(added);
    if (failure != null) {
      return failure;
    }
    Interval after = values.widenedBy(added.getDelta());
    boolean overflows = after.low > values.low || after.high < values.high;
    return !overflows && after.satisfies(added) && others.stream().allMatch(after::satisfies)
        ? Outcomes.DONE
        : Steps.ESCALATE;
  }

  /**
   * Returns the effect of a committed addition that is not pending any more. If others are, the
   * version skips those that {@link IntentEffects} may have given to other sums.
   */
  Effect commit(Intent.Lock lock, @Nullable Row current, LogVersion now) {
    Effect effect = IntentEffects.sum(lock.getAddition(), current);
    int others = pending(Claim.Key.of(lock)).size();
    if (others > 0 && effect instanceof Effect.Store sum) {
      long unused = ((LogVersion) sum.row().version()).number() + others + 1;
      return new Effect.Store(
          Row.of(IntentEffects.version(Math.max(unused, now.number())), sum.row().payload()));
    }
    return effect;
  }

  /** The lowest and highest value that a row can have. */
  private record Interval(long low, long high) {
    Interval widenedBy(long delta) {
      return new Interval(low + Math.min(delta, 0), high + Math.max(delta, 0));
    }

    /** Tests the bounds of an addition by which this interval has been widened. */
    boolean satisfies(Addition addition) {
      Bounds bounds = addition.getBounds();
      long delta = addition.getDelta();
      return (!bounds.hasMin() || low + Math.max(delta, 0) >= bounds.getMin())
          && (!bounds.hasMax() || high + Math.min(delta, 0) <= bounds.getMax());
    }

    /** Returns the failure that the addition has for all values, or null. */
    @Nullable WriteOutcome certainFailure(Addition addition) {
      Bounds bounds = addition.getBounds();
      long delta = addition.getDelta();
      if ((bounds.hasMin() && compareSum(high, delta, bounds.getMin()) < 0)
          || (bounds.hasMax() && compareSum(low, delta, bounds.getMax()) > 0)) {
        return WriteOutcome.getDefaultInstance();
      }
      return compareSum(high, delta, Long.MIN_VALUE) < 0
              || compareSum(low, delta, Long.MAX_VALUE) > 0
          ? Outcomes.refused(
              Failure.NUMBER_OVERFLOW,
              "the sum of the row and " + delta + " needs more than 64 bits")
          : null;
    }

    /** Compares the exact sum, which may need 65 bits, with a limit. */
    private static int compareSum(long value, long delta, long limit) {
      long sum = value + delta;
      return Transition.overflows(value, delta, sum)
          ? Long.signum(delta)
          : Long.compare(sum, limit);
    }
  }
}
