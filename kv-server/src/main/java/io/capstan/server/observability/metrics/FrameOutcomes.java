package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Error;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestFrame;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The operations of one pipeline frame whose outcomes have not been counted yet. Thread-safe.
 *
 * <p>A client does not tell the node that it has stopped waiting. An operation therefore counts as
 * DEADLINE_EXCEEDED if its response is late, or if a scrape finds it overdue, which needs no timer.
 * The frame's keys and values are not retained.
 */
public final class FrameOutcomes {
  private final ClientMeters meters;
  private final Ticker ticker;
  private final long arrivedNanos;
  private final KindCase[] operations;
  private final OperationHeader[] headers;
  private final AtomicIntegerArray uncounted;
  private final AtomicInteger openItems;

  /**
   * Starts tracking a frame. Forwarded items are left to the node that forwarded them.
   *
   * @param sizes returns the number of operations in an item
   */
  public FrameOutcomes(
      ClientMeters meters,
      RequestFrame frame,
      ToIntFunction<RequestFrame.Item> sizes,
      long arrivedNanos,
      Ticker ticker) {
    this.meters = meters;
    this.ticker = ticker;
    this.arrivedNanos = arrivedNanos;
    this.operations = new KindCase[frame.getItemsCount()];
    this.headers = new OperationHeader[operations.length];
    this.uncounted = new AtomicIntegerArray(operations.length);
    int open = 0;
    for (int i = 0; i < operations.length; i++) {
      RequestFrame.Item item = frame.getItems(i);
      operations[i] = operationOf(item);
      headers[i] = item.getHeader();
      if (!item.hasCaller()) {
        uncounted.setPlain(i, sizes.applyAsInt(item));
        open++;
      }
    }
    this.openItems = new AtomicInteger(open);
    if (open > 0) {
      meters.opened(this);
    }
  }

  private static KindCase operationOf(RequestFrame.Item item) {
    if (item.hasGets()) {
      return KindCase.GET;
    }
    return item.hasPuts() ? KindCase.PUT : SnapshotRequests.reportedKind(item.getOperation());
  }

  /** Records the response to {@code count} operations of the item at an index of the frame. */
  public void answered(int index, Outcome outcome, int count) {
    if (isOverdue(index)) {
      record(index, Failure.DEADLINE_EXCEEDED, count);
    } else {
      record(index, outcome.hasError() ? failureOf(outcome.getError()) : null, count);
    }
  }

  /** Returns an error's code. NOT_LEADER is a redirect only if there is a leader to redirect to. */
  private static Failure failureOf(Error error) {
    Failure failure = Failure.of(error.getCode());
    return failure == Failure.NOT_LEADER && error.getTryNode().isEmpty()
        ? Failure.UNAVAILABLE
        : failure;
  }

  void recordOverdue() {
    for (int i = 0; i < operations.length; i++) {
      if (isOverdue(i)) {
        record(i, Failure.DEADLINE_EXCEEDED, Integer.MAX_VALUE);
      }
    }
  }

  private boolean isOverdue(int index) {
    long millis = Integer.toUnsignedLong(headers[index].getDeadlineMillis());
    return millis != 0
        && operations[index] != KindCase.READ_CHANGES // A long poll may use all of its time.
        && ticker.nanos() - arrivedNanos > TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private void record(int index, @Nullable Failure failure, int max) {
    int before = uncounted.getAndAccumulate(index, max, (left, taken) -> Math.max(0, left - taken));
    if (before > 0) {
      meters.record(
          FrontEnd.PIPELINE, operations[index], headers[index], failure, Math.min(before, max));
      if (before <= max && openItems.decrementAndGet() == 0) {
        meters.closed(this);
      }
    }
  }
}
