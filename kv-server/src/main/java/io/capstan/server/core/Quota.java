package io.capstan.server.core;

import io.capstan.log.v1.WriteOutcome;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A limit on a cost that a command's size does not bound, and that is therefore measured before any
 * row changes. It decides outcomes, so changing it needs a new log format.
 *
 * @param commandMax the limit for the rows that must change together
 * @param busy the refusal that a retry can overcome
 */
record Quota(int commandMax, WriteOutcome busy, WriteOutcome tooLarge) {
  /** The refusal of a command, or else null and its cost. */
  record Admission(@Nullable WriteOutcome refusal, int cost) {
    static final Admission FREE = new Admission(null, 0);
  }

  /**
   * The limit for all intents together. Their commits cannot be refused, and may share an entry.
   */
  long intentsMax() {
    return 2L * commandMax;
  }

  /** Adds up the costs of a command's rows, and stops at the limit. */
  <T> Admission measure(Iterable<T> rows, ToLongFunction<T> cost) {
    long total = 0;
    for (T row : rows) {
      total += cost.applyAsLong(row);
      if (total > commandMax) {
        return new Admission(tooLarge, 0);
      }
    }
    return new Admission(null, (int) total);
  }

  /** Decides about a transaction's measured steps, given the cost of the shard's intents. */
  Admission admitTransaction(Admission own, long pending) {
    if (tooLarge.equals(own.refusal)) {
      // The part marks the error as one that the rows caused; see Steps.failedOnRows.
      return new Admission(
          tooLarge.toBuilder().addParts(WriteOutcome.getDefaultInstance()).build(), 0);
    }
    return pending + own.cost > intentsMax() ? new Admission(busy, 0) : own;
  }
}
