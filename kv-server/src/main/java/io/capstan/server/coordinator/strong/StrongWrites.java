package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Batch;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.Puts;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.core.SessionTable;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BatchWriteResult;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.CompareAndSetResult;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.DeleteRangeResult;
import io.capstan.v1.DeleteResult;
import io.capstan.v1.Error;
import io.capstan.v1.ErrorCode;
import io.capstan.v1.FindOutcomeResult;
import io.capstan.v1.GetAndSet;
import io.capstan.v1.GetAndSetResult;
import io.capstan.v1.IncrementResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.OpenSessionResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.PutResult;
import io.capstan.v1.RequestId;
import io.capstan.v1.Touch;
import io.capstan.v1.TouchResult;

/** Conversions between API write operations and log commands. */
public final class StrongWrites {
  private StrongWrites() {}

  /** Returns the command for the log of the shard to which a write was routed. */
  static Command command(Keyspace keyspace, Part part, OperationRequest write) {
    Command.Builder plain = withOperation(envelope(keyspace, part, write), write.operation());

    if (plain.hasFindOutcome()) {
      plain.setSlices(part.slices()).setPinned(write.header().getSlices().getCount() == 0);
    } else if (plain.hasDeleteRange()) {
      plain.setSlices(part.slices());
    }
    if (IdempotencyKeys.isKeyed(write)) {
      plain.setIdempotency(IdempotencyKeys.identity(keyspace, write));
    }
    return keyspace.hasHistory()
        ? HistoryWrites.withHistory(plain.build(), keyspace)
        : plain.build();
  }

  static Command command(Operation operation, RequestId id, int keyspaceIncarnation) {
    return withOperation(identified(id, keyspaceIncarnation), operation).build();
  }

  /** Returns the command for puts that share the header of the first. */
  static Command pack(Keyspace keyspace, Part part, OperationRequest first, PackedPuts puts) {
    Puts.Builder pack =
        Puts.newBuilder()
            .addAllKeys(puts.getKeysList())
            .addAllValues(puts.getValuesList())
            .addAllSequences(puts.getSequencesList())
            .setTtlMillis(puts.getTtlMillis());
    return envelope(keyspace, part, first).clearSequence().setPuts(pack).build();
  }

  private static Command.Builder envelope(Keyspace keyspace, Part part, OperationRequest write) {
    RequestId id = write.header().getRequestId();
    Command.Builder command =
        identified(id, keyspace.getIncarnation())
            .setUser(write.user())
            .setReservation(write.header().getReservation())
            .setHashTags(keyspace.getHashTags())
            .setPinned(keyspace.getPinned());
    return id.hasShard() && id.getShard() != part.shard().getId()
        ? command.setSessionShard(id.getShard())
        : command;
  }

  private static Command.Builder identified(RequestId id, int keyspaceIncarnation) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(keyspaceIncarnation)
        .setSession(id.getSession())
        .setSequence(id.getSequence())
        .setFirstIncomplete(id.getFirstIncomplete());
  }

  private static Command.Builder withOperation(Command.Builder command, Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> command.setWrite(put(operation.getPut()));
      case DELETE -> command.setWrite(delete(operation.getDelete().getKey()));
      case COMPARE_AND_SET -> command.setWrite(compareAndSet(operation.getCompareAndSet()));
      case INCREMENT -> command.setWrite(increment(operation.getIncrement()));
      case TOUCH -> command.setWrite(touch(operation.getTouch()));
      case GET_AND_SET -> command.setWrite(getAndSet(operation.getGetAndSet()));
      case BATCH_WRITE -> command.setBatch(batch(operation.getBatchWrite()));
      case DELETE_RANGE -> command.setDeleteRange(deleteRange(operation.getDeleteRange()));
      case TRANSACT -> command; // the commit protocol adds the steps
      case HISTORY_WRITE ->
          command.setHistory(HistoryCommand.newBuilder().setRequest(operation.getHistoryWrite()));
      case OPEN_SESSION ->
          command.setOpenSession(io.capstan.log.v1.OpenSession.getDefaultInstance());
      case FIND_OUTCOME ->
          command.setFindOutcome(io.capstan.log.v1.FindOutcome.getDefaultInstance());
      case GET, BATCH_GET, SCAN, REVERSE_SCAN, QUERY, HISTORY_READ, READ_CHANGES, KIND_NOT_SET ->
          throw new AssertionError(operation.getKindCase());
    };
  }

  private static Write put(Put put) {
    return Write.newBuilder()
        .setKey(put.getKey())
        .setPut(put.getValue())
        .setTtlMillis(put.getTtlMillis())
        .setKeepExpiry(put.getKeepExpiry())
        .build();
  }

  private static Write delete(ByteString key) {
    return Write.newBuilder().setKey(key).setDelete(true).build();
  }

  static Write increment(io.capstan.v1.Increment increment) {
    Write.Builder write = Write.newBuilder().setKey(increment.getKey());
    return increment.getTtlMillis() == 0
        ? write.setIncrement(increment.getDelta()).build()
        : write
            .setIncrementOrBegin(increment.getDelta())
            .setTtlMillis(increment.getTtlMillis())
            .build();
  }

  private static Write touch(Touch touch) {
    return Write.newBuilder()
        .setKey(touch.getKey())
        .setTouch(true)
        .setTtlMillis(touch.getTtlMillis())
        .build();
  }

  private static Write getAndSet(GetAndSet request) {
    Write.Builder write = Write.newBuilder().setKey(request.getKey());
    return request.hasDelete()
        ? write.setGetAndDelete(true).build()
        : write.setGetAndSet(request.getValue()).setTtlMillis(request.getTtlMillis()).build();
  }

  private static Write compareAndSet(CompareAndSet request) {
    var condition = io.capstan.log.v1.CompareAndSet.newBuilder();
    switch (request.getExpectedCase()) {
      case VERSION -> condition.setVersion(request.getVersion());
      case ABSENT -> condition.setAbsent(true);
      case PRESENT -> condition.setPresent(true);
      case EXPECTED_VALUE -> condition.setExpectedValue(request.getExpectedValue());
      case EXPECTED_NOT_SET -> throw new AssertionError("already validated");
    }
    if (request.getUpdateCase() == CompareAndSet.UpdateCase.DELETE) {
      condition.setDelete(true);
    } else {
      condition.setValue(request.getValue());
    }
    return Write.newBuilder()
        .setKey(request.getKey())
        .setCompareAndSet(condition)
        .setKeepExpiry(request.getKeepExpiry())
        .setTtlMillis(request.getTtlMillis())
        .build();
  }

  private static io.capstan.log.v1.DeleteRange deleteRange(DeleteRange range) {
    return io.capstan.log.v1.DeleteRange.newBuilder()
        .setPrefix(range.getPrefix())
        .setStart(range.getStart())
        .setEnd(range.getEnd())
        .build();
  }

  static Batch batch(BatchWrite request) {
    var batch = Batch.newBuilder();
    for (BatchWrite.Write write : request.getWritesList()) {
      batch.addWrites(
          switch (write.getKindCase()) {
            case PUT -> put(write.getPut());
            case DELETE -> delete(write.getDelete().getKey());
            case COMPARE_AND_SET -> compareAndSet(write.getCompareAndSet());
            case INCREMENT -> increment(write.getIncrement());
            case KIND_NOT_SET -> throw new AssertionError("already validated");
          });
    }
    return batch.build();
  }

  static Outcome outcome(Operation operation, WriteOutcome done) {
    var outcome = Outcome.newBuilder();
    // These are errors of the lookup, not the outcome of the write.
    boolean refused =
        done.getError() == ErrorCode.ERROR_CODE_PERMISSION_DENIED
            || done.getError() == ErrorCode.ERROR_CODE_UNAVAILABLE;
    if (operation.hasFindOutcome() && !refused) {
      Outcome found = outcome(operation.getFindOutcome().getWrite(), done);
      return outcome.setFindOutcome(FindOutcomeResult.newBuilder().setOutcome(found)).build();
    }
    if (done.getErrorValue() != 0) {
      return outcome.setError(error(done)).build();
    }
    return withResult(outcome, operation, done).build();
  }

  private static Outcome.Builder withResult(
      Outcome.Builder outcome, Operation operation, WriteOutcome done) {
    return switch (operation.getKindCase()) {
      case PUT -> outcome.setPut(PutResult.newBuilder().setVersion(done.getVersion()));
      case DELETE -> outcome.setDelete(deleted(done));
      case COMPARE_AND_SET -> outcome.setCompareAndSet(compared(done));
      case INCREMENT -> outcome.setIncrement(incremented(done));
      case TOUCH ->
          outcome.setTouch(
              TouchResult.newBuilder().setExisted(done.getExisted()).setVersion(done.getVersion()));
      case GET_AND_SET ->
          outcome.setGetAndSet(
              GetAndSetResult.newBuilder()
                  .setExisted(done.getExisted())
                  .setOldValue(done.getOldValue())
                  .setVersion(done.getVersion()));
      case OPEN_SESSION -> outcome.setOpenSession(opened(done));
      case DELETE_RANGE ->
          outcome.setDeleteRange(
              DeleteRangeResult.newBuilder().setDeleted(done.getNumber()).setNext(done.getNext()));
      case TRANSACT -> outcome.setTransact(TransactionRequests.result(done));
      case BATCH_GET -> outcome.setBatchGet(rows(done));
      case BATCH_WRITE -> outcome.setBatchWrite(batched(operation.getBatchWrite(), done));
      case HISTORY_WRITE ->
          outcome.setHistoryWrite(
              HistoryWrites.result(operation.getHistoryWrite(), done.getHistory()));
      case GET, SCAN, REVERSE_SCAN, QUERY, HISTORY_READ, READ_CHANGES, FIND_OUTCOME, KIND_NOT_SET ->
          throw new AssertionError(operation.getKindCase());
    };
  }

  private static BatchGetResult.Builder rows(WriteOutcome done) {
    BatchGetResult.Builder rows = BatchGetResult.newBuilder();
    done.getPartsList().forEach(part -> rows.addResults(part.getRow()));
    return rows;
  }

  static Error error(WriteOutcome refusal) {
    return Error.newBuilder().setCode(refusal.getError()).setMessage(refusal.getMessage()).build();
  }

  private static OpenSessionResult opened(WriteOutcome done) {
    return OpenSessionResult.newBuilder()
        .setSession(done.getNumber())
        .setMemoryMillis(SessionTable.IDLE_MILLIS_MAX)
        .setWindow(Limits.SESSION_WINDOW)
        .build();
  }

  private static DeleteResult deleted(WriteOutcome done) {
    return DeleteResult.newBuilder()
        .setExisted(done.getExisted())
        .setVersion(done.getVersion())
        .build();
  }

  private static CompareAndSetResult compared(WriteOutcome done) {
    return CompareAndSetResult.newBuilder()
        .setApplied(done.getApplied())
        .setVersion(done.getVersion())
        .build();
  }

  private static IncrementResult incremented(WriteOutcome done) {
    return IncrementResult.newBuilder()
        .setValue(done.getNumber())
        .setVersion(done.getVersion())
        .build();
  }

  private static BatchWriteResult batched(BatchWrite request, WriteOutcome done) {
    var result = BatchWriteResult.newBuilder().setApplied(done.getApplied());
    int parts = Math.min(done.getPartsCount(), request.getWritesCount());
    for (int i = 0; i < parts; i++) {
      WriteOutcome part = done.getParts(i);
      var written = BatchWriteResult.WriteResult.newBuilder();
      switch (request.getWrites(i).getKindCase()) {
        case PUT -> written.setPut(PutResult.newBuilder().setVersion(part.getVersion()));
        case DELETE -> written.setDelete(deleted(part));
        case COMPARE_AND_SET -> written.setCompareAndSet(compared(part));
        case INCREMENT -> written.setIncrement(incremented(part));
        case KIND_NOT_SET -> throw new AssertionError("already validated");
      }
      result.addResults(written);
    }
    return result.build();
  }
}
