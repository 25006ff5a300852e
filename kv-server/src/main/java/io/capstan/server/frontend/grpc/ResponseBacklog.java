package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.OperationTraits;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.ResponseFrame;
import java.util.concurrent.atomic.AtomicLong;

/** The bound on the responses that one pipeline has not sent yet. Thread-safe. */
final class ResponseBacklog {
  private static final int RETRY_AFTER_MILLIS = 50;

  /** The size of the response backlog above which reads are rejected. */
  static final int ANSWER_BYTES_MAX = 16 << 20;

  /** The size up to which a finished response is queued regardless of the backlog. */
  private static final int SMALL_ANSWER_BYTES = 4 << 10;

  /** The allowance for the objects of a queued response. */
  private static final int ITEM_BYTES = 32;

  /** The size of the backlog up to which reads start even if the node is short of memory. */
  private static final int SMALL_BACKLOG_BYTES = 128 << 10;

  private final AtomicLong answerBytes = new AtomicLong();
  private final StreamMemory memory;

  ResponseBacklog(StreamMemory memory) {
    this.memory = memory;
  }

  void queued(ResponseFrame.Item item) {
    answerBytes.addAndGet(item.getSerializedSize() + ITEM_BYTES);
  }

  void sent(int items, int bytes) {
    answerBytes.addAndGet(-bytes - (long) items * ITEM_BYTES);
  }

  /** Charges the backlog to the node's budget. Calls must not overlap. */
  void report() {
    memory.setBacklog(answerBytes.get());
  }

  /** Replaces an unsendable response with an error. An oversized one would fail the stream. */
  ResponseFrame.Item sendable(Operation operation, ResponseFrame.Item item) {
    try {
      if (operation.hasReadChanges()) {
        admit(operation);
      }
      if (overflows(item)) {
        if (OperationTraits.isRead(operation)
            || item.getOutcome().getCompareAndSet().hasPresent()) {
          // Only a compare-and-set that was not applied returns a row.
          return item.toBuilder()
              .clearHeader()
              .setOutcome(OperationResponse.refused(refusal().error()).outcome())
              .build();
        }
        if (item.getOutcome().getHistoryWrite().hasTransaction()
            && (operation.getHistoryWrite().getLarge()
                || !memory.canQueue(item.getSerializedSize()))) {
          OperationResponse applied = new OperationResponse(item.getHeader(), item.getOutcome());
          return item.toBuilder()
              .setOutcome(applied.withoutRows(refusal().error().getMessage()).outcome())
              .build();
        }
      }
      Limits.checkAnswer(item.getSerializedSize());
      return item;
    } catch (CapstanException refusal) {
      OperationResponse error = OperationResponse.refused(refusal.error());
      Outcome outcome =
          (OperationTraits.isRead(operation) ? error : error.afterEarlierAttempt()).outcome();
      return item.toBuilder().clearHeader().setOutcome(outcome).build();
    }
  }

  /**
   * Returns true if a response must not join the backlog. The check on admission is not enough,
   * because one read point or one write can complete many admitted operations.
   */
  boolean overflows(ResponseFrame.Item item) {
    int size = item.getSerializedSize();
    return size > SMALL_ANSWER_BYTES
        && (answerBytes.get() > ANSWER_BYTES_MAX || !memory.canQueue(size));
  }

  /** Rejects a read while the backlog is full. */
  void admit(Operation operation) {
    long queued = answerBytes.get();
    boolean full =
        queued > ANSWER_BYTES_MAX
            || (queued > SMALL_BACKLOG_BYTES && !memory.canQueue(Limits.VALUE_BYTES_MAX));
    if (full && OperationTraits.isRead(operation)) {
      throw refusal();
    }
  }

  CapstanException refusal() {
    if (answerBytes.get() <= ANSWER_BYTES_MAX) {
      return memory.responseShortage();
    }
    return CapstanException.of(
            Failure.OVERLOADED,
            "unread response bytes on this pipeline: %d, at most %d"
                .formatted(answerBytes.get(), ANSWER_BYTES_MAX))
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
