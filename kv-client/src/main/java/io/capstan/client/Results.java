package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.v1.BatchWriteResult;
import io.capstan.v1.CompareAndSetResult;
import io.capstan.v1.DeleteRangeResult;
import io.capstan.v1.DeleteResult;
import io.capstan.v1.GetAndSetResult;
import io.capstan.v1.GetResult;
import io.capstan.v1.IncrementResult;
import io.capstan.v1.Outcome;
import io.capstan.v1.PutResult;
import io.capstan.v1.ScanResult;
import io.capstan.v1.TouchResult;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Converts protocol responses into the result types of the API. */
final class Results {
  private Results() {}

  static Optional<Value> value(GetResult result) {
    return result.getFound()
        ? Optional.of(
            new Value(
                result.getValue().toByteArray(),
                result.getVersion().toByteArray(),
                expiry(result.getExpiresAtMillis())))
        : Optional.empty();
  }

  private static Optional<Instant> expiry(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  static CasOutcome cas(CompareAndSetResult result) {
    ByteString version = result.getVersion();
    return new CasOutcome(
        result.getApplied(),
        version.isEmpty() ? Optional.empty() : Optional.of(version.toByteArray()),
        value(result.getPresent()));
  }

  static WriteResult.Put put(PutResult result) {
    return new WriteResult.Put(result.getVersion().toByteArray(), result.getSuperseded());
  }

  static WriteResult.Delete deleted(DeleteResult result) {
    return new WriteResult.Delete(
        result.getExisted(), result.getVersion().toByteArray(), result.getSuperseded());
  }

  static WriteResult.Increment incremented(IncrementResult result) {
    return new WriteResult.Increment(result.getValue(), result.getVersion().toByteArray());
  }

  static WriteResult.Touch touched(TouchResult result) {
    return new WriteResult.Touch(result.getExisted(), result.getVersion().toByteArray());
  }

  static WriteResult.GetAndSet exchanged(GetAndSetResult result) {
    return new WriteResult.GetAndSet(
        result.getExisted() ? Optional.of(result.getOldValue().toByteArray()) : Optional.empty(),
        result.getVersion().toByteArray());
  }

  static WriteResult.DeleteRange rangeDeleted(DeleteRangeResult result) {
    return new WriteResult.DeleteRange(result.getDeleted(), result.getNext().toByteArray());
  }

  static BatchOutcome batch(BatchWriteResult result) {
    return new BatchOutcome(
        result.getApplied(), result.getResultsList().stream().map(Results::oneOfBatch).toList());
  }

  /** Returns the page of a scan or query, which may be the only step of a transaction. */
  static ScanResult page(Outcome outcome) {
    if (outcome.hasTransact()) {
      return SnapshotRequests.page(outcome);
    }
    if (outcome.hasQuery()) {
      return outcome.getQuery();
    }
    return outcome.hasReverseScan() ? outcome.getReverseScan() : outcome.getScan();
  }

  static Row row(ScanResult.Row row) {
    return new Row(
        row.getKey().toByteArray(),
        row.getValue().toByteArray(),
        row.getVersion().toByteArray(),
        expiry(row.getExpiresAtMillis()));
  }

  static WriteResult written(Outcome outcome) {
    return switch (outcome.getKindCase()) {
      case PUT -> put(outcome.getPut());
      case DELETE -> deleted(outcome.getDelete());
      case COMPARE_AND_SET -> new WriteResult.CompareAndSet(cas(outcome.getCompareAndSet()));
      case INCREMENT -> incremented(outcome.getIncrement());
      case TOUCH -> touched(outcome.getTouch());
      case GET_AND_SET -> exchanged(outcome.getGetAndSet());
      case DELETE_RANGE -> rangeDeleted(outcome.getDeleteRange());
      case BATCH_WRITE -> new WriteResult.Batch(batch(outcome.getBatchWrite()));
      case TRANSACT -> new WriteResult.Commit(outcome.getTransact().getApplied());
      case HISTORY_WRITE -> new WriteResult.History(outcome.getHistoryWrite());
      case GET,
          BATCH_GET,
          SCAN,
          REVERSE_SCAN,
          QUERY,
          HISTORY_READ,
          READ_CHANGES,
          OPEN_SESSION,
          FIND_OUTCOME,
          ERROR,
          KIND_NOT_SET ->
          throw new AssertionError("not the outcome of a write: " + outcome.getKindCase());
    };
  }

  static List<Receipt> receipts(boolean wanted, Completion completion) {
    return wanted
        ? List.of(
            new Receipt(
                completion.receipt(),
                completion.attempts(),
                completion.address(),
                Duration.ofNanos(completion.elapsedNanos())))
        : List.of();
  }

  private static WriteResult oneOfBatch(BatchWriteResult.WriteResult result) {
    return switch (result.getKindCase()) {
      case PUT -> put(result.getPut());
      case DELETE -> deleted(result.getDelete());
      case COMPARE_AND_SET -> new WriteResult.CompareAndSet(cas(result.getCompareAndSet()));
      case INCREMENT -> incremented(result.getIncrement());
      case KIND_NOT_SET -> throw new AssertionError("a batch result has no kind set");
    };
  }
}
