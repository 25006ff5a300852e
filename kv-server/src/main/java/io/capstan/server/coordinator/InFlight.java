package io.capstan.server.coordinator;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The unanswered operations of this node, under two bounds. Their bytes are bounded so that queues
 * do not use up the heap, and their number so that they do not wait too long ({@link
 * AdaptiveLimit}). The second does not hold for requests of watches, which are meant to wait, nor
 * for renewals of leases, whose refusal would take locks away.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class InFlight {
  private static final int RETRY_AFTER_MILLIS = 50;

  private final long bytesMax;
  private final AdaptiveLimit limit;
  private final Ticker ticker;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicInteger operations = new AtomicInteger();

  /**
   * Counts nothing yet.
   *
   * @param latencyTarget fewer operations are taken while they take longer than this; zero: never
   */
  public InFlight(long bytesMax, Duration latencyTarget, Ticker ticker) {
    this.bytesMax = bytesMax;
    this.limit = new AdaptiveLimit(latencyTarget);
    this.ticker = ticker;
  }

  /**
   * Counts an operation in; whoever calls this calls {@link #leave} once it is answered.
   *
   * @throws CapstanException OVERLOADED when it does not fit; then it is not counted
   */
  void enter(Operation operation, long nowNanos) {
    long size = operation.getSerializedSize();
    long total = bytes.addAndGet(size);
    if (total > bytesMax) {
      bytes.addAndGet(-size);
      throw overloaded(
          "request bytes in flight on this node: %d, limit-in-flight-bytes = %d"
              .formatted(total, bytesMax));
    }
    if (isExempt(operation)) {
      return;
    }
    int operationsMax = limit.get(nowNanos);
    if (operations.incrementAndGet() > operationsMax) {
      operations.decrementAndGet();
      bytes.addAndGet(-size);
      limit.refused(nowNanos);
      throw overloaded(
          "this node has "
              + operationsMax
              + " operations under way, the most that it takes now (see limit-latency); send fewer");
    }
  }

  void leave(Operation operation, boolean succeeded, long beganNanos, long nowNanos) {
    bytes.addAndGet(-operation.getSerializedSize());
    if (!isExempt(operation)) {
      int underWay = operations.getAndDecrement();
      if (succeeded) {
        limit.served(beganNanos, nowNanos, underWay);
      }
    }
  }

  /** The bytes now. */
  public long bytes() {
    return bytes.get();
  }

  /** How many operations this node takes at once now. */
  public int operationsMax() {
    return limit.get(ticker.nanos());
  }

  private static boolean isExempt(Operation operation) {
    return operation.hasReadChanges() || operation.getHistoryWrite().hasKeepAlive();
  }

  private static CapstanException overloaded(String message) {
    return CapstanException.of(Failure.OVERLOADED, message)
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
