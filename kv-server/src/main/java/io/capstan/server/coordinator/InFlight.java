package io.capstan.server.coordinator;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Admission control for the operations in flight on this node. A byte limit keeps queues from
 * exhausting the heap, and a count limit ({@link AdaptiveLimit}) bounds queueing delay. The count
 * limit exempts watches, which wait by design, and lease renewals, whose rejection would make
 * clients lose locks. Thread-safe.
 */
public final class InFlight {
  private static final int RETRY_AFTER_MILLIS = 50;

  private final long bytesMax;
  private final AdaptiveLimit limit;
  private final Ticker ticker;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicInteger operations = new AtomicInteger();

  /** Creates the limiter. A {@code latencyTarget} of zero never lowers the count limit. */
  public InFlight(long bytesMax, Duration latencyTarget, Ticker ticker) {
    this.bytesMax = bytesMax;
    this.limit = new AdaptiveLimit(latencyTarget);
    this.ticker = ticker;
  }

  /** Admits an operation, which must later {@link #leave}, or throws OVERLOADED. */
  void enter(Operation operation, long nowNanos) {
    enter(isExempt(operation) ? 0 : 1, operation.getSerializedSize(), nowNanos);
  }

  /** Admits {@code count} operations of {@code size} bytes in total, or throws OVERLOADED. */
  void enter(int count, long size, long nowNanos) {
    long total = bytes.addAndGet(size);
    if (total > bytesMax) {
      bytes.addAndGet(-size);
      throw overloaded(
          "request bytes in flight on this node: %d, limit-in-flight-bytes = %d"
              .formatted(total, bytesMax));
    }
    if (count == 0) {
      return;
    }
    int operationsMax = limit.get(nowNanos);
    if (operations.getAndAdd(count) >= operationsMax) {
      operations.addAndGet(-count);
      bytes.addAndGet(-size);
      limit.refused(nowNanos);
      throw overloaded(
          "this node has "
              + operationsMax
              + " operations in flight, which is its current limit (see limit-latency); reduce the"
              + " load");
    }
  }

  void leave(Operation operation, boolean succeeded, long beganNanos, long nowNanos) {
    int count = isExempt(operation) ? 0 : 1;
    leave(count, operation.getSerializedSize(), succeeded ? count : 0, beganNanos, nowNanos);
  }

  void leave(int count, long size, int succeeded, long beganNanos, long nowNanos) {
    bytes.addAndGet(-size);
    int inFlight = operations.getAndAdd(-count);
    for (int i = 0; i < succeeded; i++) {
      limit.served(beganNanos, nowNanos, inFlight);
    }
  }

  public long bytes() {
    return bytes.get();
  }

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
