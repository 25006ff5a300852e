package io.capstan.client.retry;

import io.capstan.client.transport.Exchange;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The ownership handoff of one call. At any time, either one thread runs the call, or the call is
 * waiting for a known event with a known timeout.
 *
 * <p>The running thread gives up ownership with {@link #park} or {@link #awaitResponse} and must
 * not touch the call afterward. The next owner is the thread that wins {@link #resume}, or the one
 * that ends or detaches the exchange and calls {@link #exchangeEnded}.
 *
 * <p>Thread-safe. An owner's writes are visible to the next owner.
 */
final class CallOwnership {
  private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.RUNNING);
  private volatile long dueNanos;
  private volatile @Nullable Exchange exchange;

  private enum Phase {
    RUNNING,
    /** The call is waiting for a view, a request id or the end of a backoff. */
    PARKED,
    IN_FLIGHT,
    ENDED
  }

  /** Releases ownership until {@link #resume} is called. */
  void park(long untilNanos) {
    dueNanos = untilNanos;
    phase.set(Phase.PARKED);
  }

  /** Releases ownership until the exchange ends. */
  void awaitResponse(Exchange current, long untilNanos) {
    // Order matters: a thread that reads the exchange, then the time, must not see an older time.
    dueNanos = untilNanos;
    exchange = current;
    phase.set(Phase.IN_FLIGHT);
  }

  /** Takes ownership of a parked call. Returns false if it is not parked or another thread won. */
  boolean resume() {
    return phase.compareAndSet(Phase.PARKED, Phase.RUNNING);
  }

  /** Takes ownership after the calling thread has ended the exchange. */
  void exchangeEnded() {
    phase.set(Phase.RUNNING);
  }

  void end() {
    phase.set(Phase.ENDED);
  }

  boolean hasEnded() {
    return phase.get() == Phase.ENDED;
  }

  boolean isInFlight() {
    return phase.get() == Phase.IN_FLIGHT;
  }

  boolean isParkedTooLong(long nowNanos) {
    return phase.get() == Phase.PARKED && nowNanos - dueNanos >= 0;
  }

  @Nullable Exchange exchangeInFlight() {
    return isInFlight() ? exchange : null;
  }

  /** Returns the exchange in flight if it has timed out, otherwise null. */
  @Nullable Exchange timedOutExchange(long nowNanos) {
    Exchange current = exchangeInFlight();
    return nowNanos - dueNanos >= 0 ? current : null;
  }
}
