package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.strong.TransactionRequests;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BoundedIncrement;
import io.capstan.v1.Check;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.FindOutcome;
import io.capstan.v1.GetAndSet;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.RequestId;
import io.capstan.v1.Scan;
import io.capstan.v1.Transact;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Validation of client requests. A limit error names the limit and the offending value. */
final class Validation {
  /** Far above the length of any cluster id, user name or address. */
  private static final int NAME_MAX = 256;

  private Validation() {}

  /** Validates the length of a name that errors and logs may quote. */
  static void checkName(String what, String name) {
    if (name.length() > NAME_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "%s characters: %d, limit NAME_MAX = %d".formatted(what, name.length(), NAME_MAX));
    }
  }

  /** Rejects a name that is too long to quote. Other invalid names are reported as unknown. */
  private static void keyspace(String name) {
    if (name.length() > NAME_MAX) {
      Limits.checkKeyspaceName(name);
    }
  }

  /** Validates an operation and its header, or throws INVALID_ARGUMENT or LIMIT_EXCEEDED. */
  static void check(OperationHeader header, Operation operation) {
    checkHeader(header);
    if (!header.getIdempotencyKey().isEmpty()) {
      idempotencyKey(header, operation);
    }
    switch (operation.getKindCase()) {
      case GET -> key(operation.getGet().getKey());
      case PUT -> {
        key(operation.getPut().getKey());
        put(operation.getPut());
      }
      case DELETE -> key(operation.getDelete().getKey());
      case COMPARE_AND_SET -> compareAndSet(operation.getCompareAndSet());
      case INCREMENT -> {
        key(operation.getIncrement().getKey());
        Limits.checkTtl(operation.getIncrement().getTtlMillis());
      }
      case TOUCH -> {
        key(operation.getTouch().getKey());
        Limits.checkTtl(operation.getTouch().getTtlMillis());
      }
      case GET_AND_SET -> getAndSet(operation.getGetAndSet());
      case BATCH_GET -> {
        count("keys", operation.getBatchGet().getKeysCount());
        operation.getBatchGet().getKeysList().forEach(Validation::key);
      }
      case TRANSACT -> transaction(header, operation.getTransact());
      case BATCH_WRITE -> batch(operation.getBatchWrite());
      case DELETE_RANGE -> deleteRange(operation.getDeleteRange());
      case SCAN -> scan(operation.getScan());
      case REVERSE_SCAN -> scan(operation.getReverseScan());
      // The coordinator checks the rest against the index.
      case QUERY -> checkName("index name", operation.getQuery().getIndex());
      case HISTORY_WRITE -> HistoryValidation.check(operation.getHistoryWrite());
      case HISTORY_READ -> HistoryValidation.check(operation.getHistoryRead());
      case READ_CHANGES -> HistoryValidation.check(operation.getReadChanges());
      case OPEN_SESSION -> {}
      case FIND_OUTCOME -> findOutcome(header.getRequestId(), operation.getFindOutcome());
      case KIND_NOT_SET ->
          throw invalid("the request has no operation, or one unknown to this node");
    }
  }

  private static void checkHeader(OperationHeader header) {
    keyspace(header.getKeyspace());
    if (header.getLevel() == Level.UNRECOGNIZED) {
      throw invalid(
          "unknown level %d; expected one of STRONG, SESSION, BOUNDED and EVENTUAL"
              .formatted(header.getLevelValue()));
    }
    if (header.hasSlices() && !(header.hasShard() && SliceRanges.isValid(header.getSlices()))) {
      throw invalid("slices must be within 0 to 255, and require the header's shard");
    }
    boolean bounded = header.getLevel() == Level.LEVEL_BOUNDED;
    if (bounded && header.getMaxStalenessMillis() == 0) {
      throw invalid("level BOUNDED needs max_staleness_millis of at least 1");
    }
    if (!bounded && header.getMaxStalenessMillis() != 0) {
      throw invalid("max_staleness_millis requires level BOUNDED");
    }
  }

  private static void idempotencyKey(OperationHeader header, Operation operation) {
    IdempotencyKeys.checkSize(header.getIdempotencyKeyBytes().size());
    if (header.hasRequestId() || !header.getStamp().isEmpty()) {
      throw invalid("an idempotency key replaces the request id and the stamp; send only one");
    }
    if (operation.hasOpenSession()) {
      throw invalid("opening a session is safe to repeat; omit the idempotency key");
    }
  }

  private static void key(ByteString key) {
    Limits.checkKey(key.size());
  }

  private static void value(ByteString value) {
    Limits.checkValue(value.size());
  }

  private static void put(Put request) {
    value(request.getValue());
    Limits.checkTtl(request.getTtlMillis());
  }

  private static void compareAndSet(CompareAndSet request) {
    key(request.getKey());
    value(request.getValue());
    value(request.getExpectedValue());
    if (request.getExpectedCase() == CompareAndSet.ExpectedCase.EXPECTED_NOT_SET) {
      throw invalid("compare-and-set needs a condition: a version, a value, present, or absent");
    }
    if (request.getUpdateCase() == CompareAndSet.UpdateCase.UPDATE_NOT_SET) {
      throw invalid("compare-and-set needs a value, or delete");
    }
    Limits.checkTtl(request.getTtlMillis());
    if (request.hasDelete() && request.getTtlMillis() != 0) {
      throw invalid("a compare-and-set that deletes has no ttl; ttl_millis must be 0");
    }
  }

  private static void getAndSet(GetAndSet request) {
    key(request.getKey());
    value(request.getValue());
    if (request.getUpdateCase() == GetAndSet.UpdateCase.UPDATE_NOT_SET) {
      throw invalid("get-and-set needs a value, or delete");
    }
    Limits.checkTtl(request.getTtlMillis());
    if (request.hasDelete() && request.getTtlMillis() != 0) {
      throw invalid("a get-and-set that deletes has no ttl; ttl_millis must be 0");
    }
  }

  private static void batch(BatchWrite request) {
    count("writes", request.getWritesCount());
    Set<ByteString> keys = new HashSet<>();
    int bytes = 0;
    for (BatchWrite.Write write : request.getWritesList()) {
      ByteString key =
          switch (write.getKindCase()) {
            case PUT -> {
              put(write.getPut());
              yield write.getPut().getKey();
            }
            case DELETE -> write.getDelete().getKey();
            case COMPARE_AND_SET -> {
              compareAndSet(write.getCompareAndSet());
              yield write.getCompareAndSet().getKey();
            }
            case INCREMENT -> {
              Limits.checkTtl(write.getIncrement().getTtlMillis());
              yield write.getIncrement().getKey();
            }
            case KIND_NOT_SET -> throw invalid("the batch contains an unknown kind of write");
          };
      key(key);
      if (!keys.add(key)) {
        throw invalid("a batch may name each key once");
      }
      bytes += write.getSerializedSize();
    }
    Limits.checkFrame(bytes);
  }

  private static void transaction(OperationHeader header, Transact request) {
    List<Transact.Step> steps = request.getStepsList();
    count("steps", steps.size());
    Limits.checkFrame(request.getSerializedSize());
    if (!TransactSteps.keyspace(header, steps.get(0)).equals(header.getKeyspace())) {
      throw invalid("the header must name the keyspace of the transaction's first step");
    }
    Set<Map.Entry<String, ByteString>> keys = new HashSet<>();
    for (Transact.Step step : steps) {
      step(step);
      if (!TransactSteps.isRange(step)
          && !keys.add(Map.entry(TransactSteps.keyspace(header, step), TransactSteps.key(step)))) {
        throw invalid(
            "a transaction may name each key once; to check and write a key, use a compare-and-set");
      }
    }
    if (steps.stream().anyMatch(Transact.Step::hasQuery)
        && (request.hasReserve() || TransactSteps.anyWrites(request))) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "a transaction that writes or has a reservation cannot query an index, because its locks cannot keep other rows out of the result; query first, then get the rows in the transaction");
    }
    if (steps.stream().anyMatch(step -> step.hasGet() || step.hasScan())
        && steps.stream().anyMatch(TransactSteps::writes)) {
      throw invalid(
          "a transaction cannot both get and write; get the rows first, then check their versions");
    }
    if (TransactSteps.usesHeldSnapshot(request)) {
      heldSnapshot(request);
    }
  }

  private static void heldSnapshot(Transact request) {
    if (TransactSteps.anyWrites(request)) {
      throw invalid("a transaction with writes cannot hold or use a snapshot");
    }
    boolean named = !request.getSnapshot().isEmpty();
    if (request.getHoldMillis() != 0
        ? named || request.getRelease() || request.getConfirm()
        : !named && (request.getConfirm() || request.getHoldId() == 0)) {
      throw invalid(
          "set hold_millis to take a snapshot, or snapshot to read, confirm or release one");
    }
    if (Integer.toUnsignedLong(request.getHoldMillis()) > Limits.SNAPSHOT_MILLIS_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, "a snapshot can be held for at most 24 hours");
    }
  }

  private static void rangeCheck(RangeCheck check) {
    KeyRange range = KeyRanges.of(check.getPrefix(), check.getStart(), check.getEnd());
    ByteString previous = ByteString.EMPTY;
    for (RangeCheck.Row row : check.getRowsList()) {
      key(row.getKey());
      if (!KeyRanges.contains(range, row.getKey())
          || KeyRanges.ORDER.compare(previous, row.getKey()) >= 0) {
        throw invalid(
            "the rows of a range check must be within its range, and in ascending key order");
      }
      previous = row.getKey();
    }
  }

  private static void step(Transact.Step step) {
    keyspace(step.getKeyspace());
    if (step.hasCheck()
        && step.getCheck().getExpectedCase() == Check.ExpectedCase.EXPECTED_NOT_SET) {
      throw invalid("a check needs a condition: a version, a value, present, or absent");
    }
    if (step.getKindCase() == Transact.Step.KindCase.KIND_NOT_SET) {
      throw invalid("the transaction contains an unknown kind of step");
    }
    Scan scan = step.getScan().getScan();
    if (scan.getShard() != 0 || scan.getSlicesCount() > 0) {
      throw invalid(
          "a scan in a transaction covers all shards, and must not name a shard or slices");
    }
    BoundedIncrement increment = step.getBoundedIncrement();
    if (increment.hasMin() && increment.hasMax() && increment.getMin() > increment.getMax()) {
      throw invalid(
          "the increment's min of %d is above its max of %d"
              .formatted(increment.getMin(), increment.getMax()));
    }
    if (step.hasCheckRange()) {
      rangeCheck(step.getCheckRange());
    }
    check(OperationHeader.getDefaultInstance(), TransactionRequests.asOperation(step));
  }

  private static void scan(Scan scan) {
    Limits.checkScanRows(scan.getLimit());
    range(scan.getPrefix(), scan.getStart(), scan.getEnd());
  }

  private static void findOutcome(RequestId id, FindOutcome lookup) {
    if (id.getSession() == 0 || id.getSequence() == 0) {
      throw invalid("cannot look up the outcome of a write that had no session");
    }
    if (!hasRecordedOutcome(lookup.getWrite())) {
      throw invalid("to find the outcome of a write, name the kind of the write");
    }
  }

  /** Returns true if a shard records the outcome of such a write. The write may lack its fields. */
  private static boolean hasRecordedOutcome(Operation write) {
    return switch (OperationTraits.of(write).effect()) {
      case WRITES, DEPENDS_ON_STEPS ->
          !write.getHistoryWrite().hasTransaction()
              && write.getBatchWrite().getWritesList().stream()
                  .noneMatch(part -> part.getKindCase() == BatchWrite.Write.KindCase.KIND_NOT_SET);
      case READS, CHANGES_SESSION, UNKNOWN -> false;
    };
  }

  private static void deleteRange(DeleteRange request) {
    range(request.getPrefix(), request.getStart(), request.getEnd());
    if (request.getPrefix().isEmpty()
        && request.getStart().isEmpty()
        && request.getEnd().isEmpty()) {
      throw invalid("a range needs a prefix, start or end; to delete every row, drop the keyspace");
    }
  }

  private static void range(ByteString prefix, ByteString start, ByteString end) {
    if (!prefix.isEmpty()) {
      key(prefix);
    }
    for (ByteString bound : new ByteString[] {start, end}) {
      if (bound.size() > 1) {
        // A page bound just after the longest key is one byte longer than that key.
        Limits.checkKey(bound.size() - 1);
      }
    }
  }

  private static void count(String what, int count) {
    if (count == 0) {
      throw invalid("a batch must not have an empty list of " + what);
    }
    Limits.checkBatch(count);
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
