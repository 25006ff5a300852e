package io.capstan.server.coordinator.gateway;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import java.util.concurrent.atomic.AtomicLong;

/** The limit on the memory of the gateway's pending requests. Thread-safe. */
final class PendingBytes {
  private static final int RETRY_AFTER_MILLIS = 50;

  private final long max;
  private final AtomicLong bytes = new AtomicLong();

  PendingBytes(long max) {
    this.max = max;
  }

  /** Counts a request, which must be released even if this method throws OVERLOADED. */
  void admit(long size) {
    check(bytes.getAndAdd(size), max);
  }

  /** Counts the rows that a split read holds while it waits. They may use half of the limit. */
  OperationResponse hold(AtomicLong held, OperationResponse part) {
    check(bytes.get() - held.get(), max / 2);
    held.addAndGet(part.outcome().getSerializedSize());
    bytes.addAndGet(part.outcome().getSerializedSize());
    return part;
  }

  void release(long size) {
    bytes.addAndGet(-size);
  }

  private static void check(long pending, long limit) {
    if (pending > limit) {
      throw CapstanException.of(
              Failure.OVERLOADED,
              "bytes of pending requests on this node: %d, at most %d".formatted(pending, limit))
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }
  }
}
