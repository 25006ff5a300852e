package io.capstan.internal.sdk.request;

import io.capstan.client.contention.AttemptBudget;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The deadline of a call that sends several requests. */
public record CallDeadline(Duration limit, long endNanos) {
  public static CallDeadline after(Duration limit) {
    return new CallDeadline(limit, Ticker.system().nanos() + limit.toNanos());
  }

  public long leftNanos() {
    return endNanos - Ticker.system().nanos();
  }

  /** Returns the time left, but at least the shortest deadline that a request can have. */
  public Duration left() {
    return Duration.ofNanos(Math.max(leftNanos(), TimeUnit.MILLISECONDS.toNanos(1)));
  }

  public long spareNanos(AttemptBudget budget) {
    return budget.spareNanos(leftNanos(), limit);
  }

  /** Returns true if too little time is left to repeat a failed request. */
  public boolean isNear() {
    return leftNanos() < limit.toNanos() / 10;
  }

  /** Returns the definite failure of a call that has no time for another attempt. */
  public CapstanException exceeded(String reason) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "not completed within %d ms, because %s; nothing was written, so try again or allow a longer deadline"
            .formatted(limit.toMillis(), reason));
  }
}
