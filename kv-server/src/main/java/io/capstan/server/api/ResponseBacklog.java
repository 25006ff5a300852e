package io.capstan.server.api;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.server.coordinator.Response;
import io.capstan.server.coordinator.Scans;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.TransactionResult;
import java.util.concurrent.atomic.AtomicLong;

/** The bound on the responses that one pipeline has not sent yet. Thread-safe. */
final class ResponseBacklog {
  private static final int RETRY_AFTER_MILLIS = 50;

  /** The size of the response backlog above which reads are rejected. */
  static final int ANSWER_BYTES_MAX = 16 << 20;

  /** The size up to which a finished response is queued regardless of the backlog. */
  private static final int SMALL_ANSWER_BYTES = 4 << 10;

  private final AtomicLong answerBytes = new AtomicLong();

  void queued(int bytes) {
    answerBytes.addAndGet(bytes);
  }

  void sent(int bytes) {
    answerBytes.addAndGet(-bytes);
  }

  /** Replaces an unsendable response with an error. An oversized one would fail the stream. */
  ResponseFrame.Item sendable(Operation operation, ResponseFrame.Item item) {
    try {
      if (operation.hasReadChanges() || overflows(item)) {
        admit(operation);
        if (operation.getHistoryWrite().getLarge()
            && item.getOutcome().getHistoryWrite().hasTransaction()) {
          return withoutRows(item);
        }
      }
      Limits.checkAnswer(item.getSerializedSize());
      return item;
    } catch (CapstanException refusal) {
      Response error = Response.refused(refusal.error());
      Outcome outcome = (isRead(operation) ? error : error.afterEarlierAttempt()).outcome();
      return item.toBuilder().clearHeader().setOutcome(outcome).build();
    }
  }

  /**
   * Returns true if a response must not join the backlog. The check on admission is not enough,
   * because one read point or one write can complete many admitted operations.
   */
  boolean overflows(ResponseFrame.Item item) {
    return answerBytes.get() > ANSWER_BYTES_MAX && item.getSerializedSize() > SMALL_ANSWER_BYTES;
  }

  /** Drops the rows of an applied transaction. The etcd API then reads them from the history. */
  private ResponseFrame.Item withoutRows(ResponseFrame.Item item) {
    ResponseFrame.Item.Builder reduced = item.toBuilder();
    var result = reduced.getOutcomeBuilder().getHistoryWriteBuilder();
    result.setTransaction(
        withoutRows(result.getTransaction()).toBuilder()
            .setRowsMissing(refusal().error().getMessage()));
    return reduced.build();
  }

  /** Returns a result with only its branches and its numbers of changed rows. */
  private static TransactionResult withoutRows(TransactionResult result) {
    var outline = TransactionResult.newBuilder().setSucceeded(result.getSucceeded());
    for (TransactionResult.Step step : result.getStepsList()) {
      var copy = TransactionResult.Step.newBuilder();
      outline.addSteps(
          switch (step.getKindCase()) {
            case NESTED -> copy.setNested(withoutRows(step.getNested()));
            case WRITTEN -> copy.setWritten(step.getWritten().toBuilder().clearBefore());
            case RANGE, KIND_NOT_SET -> copy.setRange(RangeResult.getDefaultInstance());
          });
    }
    return outline.build();
  }

  /** Rejects a read while the backlog is full. */
  void admit(Operation operation) {
    if (answerBytes.get() > ANSWER_BYTES_MAX && isRead(operation)) {
      throw refusal();
    }
  }

  CapstanException refusal() {
    return CapstanException.of(
            Failure.OVERLOADED,
            "unread response bytes on this pipeline: %d, at most %d"
                .formatted(answerBytes.get(), ANSWER_BYTES_MAX))
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }

  private static boolean isRead(Operation operation) {
    return operation.hasGet()
        || operation.hasBatchGet()
        || Scans.isScan(operation)
        || operation.hasHistoryRead()
        || operation.hasReadChanges();
  }
}
