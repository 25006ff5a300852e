package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import io.capstan.protocol.OperationTraits;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transaction;
import io.capstan.v1.TransactionResult;
import org.jspecify.annotations.Nullable;

/** The first key and the number of rows of a validated operation, for the slow request log. */
final class RequestRows {
  private RequestRows() {}

  /** Returns the first key or the start of the range, or null if the operation has neither. */
  static @Nullable ByteString firstKey(Operation operation) {
    return switch (OperationTraits.of(operation).rows()) {
      case ONE, BATCH -> OperationTraits.keys(operation).stream().findFirst().orElse(null);
      case STEPS ->
          operation.getTransact().getStepsCount() == 0
              ? null
              : OperationTraits.keys(operation).get(0);
      case RANGE -> OperationTraits.range(operation).getStart();
      case IN_SHARD -> firstKeyInHistory(operation);
      case INDEXED, NONE -> null;
    };
  }

  private static @Nullable ByteString firstKeyInHistory(Operation operation) {
    if (operation.getHistoryRead().hasRange()) {
      return operation.getHistoryRead().getRange().getKeys().getStart();
    }
    return firstKey(
        operation.hasHistoryRead()
            ? operation.getHistoryRead().getTransaction()
            : operation.getHistoryWrite().getTransaction());
  }

  private static @Nullable ByteString firstKey(Transaction transaction) {
    if (transaction.getThenCount() == 0) {
      return null;
    }
    Transaction.Step step = transaction.getThen(0);
    return switch (step.getKindCase()) {
      case RANGE -> step.getRange().getKeys().getStart();
      case PUT -> step.getPut().getKey();
      case DELETE -> step.getDelete().getKeys().getStart();
      case NESTED -> firstKey(step.getNested());
      case KIND_NOT_SET -> null;
    };
  }

  /** Returns the number of keys that an operation names, plus the rows of its ranges. */
  static int count(Operation operation, Outcome outcome) {
    return switch (OperationTraits.of(operation).rows()) {
      case ONE, BATCH -> OperationTraits.keys(operation).size();
      case STEPS ->
          outcome.getTransact().getResultsCount() == 0
              ? operation.getTransact().getStepsCount()
              : outcome.getTransact().getResultsList().stream()
                  .mapToInt(step -> step.hasPage() ? step.getPage().getRowsCount() : 1)
                  .sum();
      case RANGE ->
          outcome.getScan().getRowsCount()
              + outcome.getReverseScan().getRowsCount()
              + (int) outcome.getDeleteRange().getDeleted();
      case INDEXED -> outcome.getQuery().getRowsCount();
      case IN_SHARD -> count(outcome.getHistoryRead()) + count(outcome.getHistoryWrite());
      case NONE -> 0;
    };
  }

  private static int count(HistoryResult result) {
    return result.getRange().getRowsCount() + count(result.getTransaction());
  }

  private static int count(TransactionResult result) {
    int rows = 0;
    for (TransactionResult.Step step : result.getStepsList()) {
      rows += step.getRange().getRowsCount() + step.getWritten().getRows();
      rows += count(step.getNested());
    }
    return rows;
  }
}
