package io.capstan;

import io.capstan.client.contention.AttemptBudget;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The deadline of a call that sends several requests. */
record CallDeadline(Duration limit, long endNanos) {
  static CallDeadline after(Duration limit) {
    return new CallDeadline(limit, Ticker.system().nanos() + limit.toNanos());
  }

  long leftNanos() {
    return endNanos - Ticker.system().nanos();
  }

  /** Returns the time left, but at least the shortest deadline that a request can have. */
  Duration left() {
    return Duration.ofNanos(Math.max(leftNanos(), TimeUnit.MILLISECONDS.toNanos(1)));
  }

  long spareNanos(AttemptBudget budget) {
    return budget.spareNanos(leftNanos(), limit);
  }

  /** Returns true if too little time is left to repeat a failed request. */
  boolean isNear() {
    return leftNanos() < limit.toNanos() / 10;
  }

  Caller bound(Caller caller) {
    return caller.with(caller.keyspace().options().withDeadline(left()));
  }

  /** Returns the definite failure of a call that has no time for another attempt. */
  io.capstan.error.CapstanException exceeded(String reason) {
    return io.capstan.error.CapstanException.of(
        io.capstan.error.Failure.UNAVAILABLE,
        "not completed within %d ms, because %s; nothing was written, so try again or allow a longer deadline"
            .formatted(limit.toMillis(), reason));
  }
}
