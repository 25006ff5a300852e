package io.capstan.client.fake;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.ring.Shards;
import io.capstan.v1.BatchGet;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BatchWriteResult;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.CompareAndSetResult;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.DeleteRangeResult;
import io.capstan.v1.DeleteResult;
import io.capstan.v1.Error;
import io.capstan.v1.FindOutcomeResult;
import io.capstan.v1.GetAndSet;
import io.capstan.v1.GetAndSetResult;
import io.capstan.v1.GetResult;
import io.capstan.v1.Increment;
import io.capstan.v1.IncrementResult;
import io.capstan.v1.OpenSessionResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.PutResult;
import io.capstan.v1.RequestId;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Touch;
import io.capstan.v1.TouchResult;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The rows and deduplication table of all shards, shared by all fake nodes. */
final class FakeStore {
  private static final Comparator<ByteString> BY_KEY =
      ByteString.unsignedLexicographicalComparator();

  private final int shards;

  @GuardedBy("this")
  private final NavigableMap<ByteString, Stored> rows = new TreeMap<>(BY_KEY);

  @GuardedBy("this")
  private final Map<RequestId, Outcome> answered = new HashMap<>();

  @GuardedBy("this")
  private long index;

  @GuardedBy("this")
  private long oldestSession = 1;

  /** A stored row. The clock is fixed at 0, so the expiry equals the TTL and is never reached. */
  private record Stored(ByteString value, ByteString version, long expiryMillis) {}

  FakeStore(int shards) {
    this.shards = shards;
  }

  synchronized long index() {
    return index;
  }

  synchronized @Nullable ByteString row(ByteString key) {
    Stored row = rows.get(key);
    return row == null ? null : row.value();
  }

  /** Expires all sessions opened so far. */
  synchronized void forgetSessions() {
    oldestSession = index + 1;
  }

  synchronized Outcome serve(RequestId id, Operation operation) {
    return switch (operation.getKindCase()) {
      case GET -> Outcome.newBuilder().setGet(get(operation.getGet().getKey())).build();
      case BATCH_GET -> Outcome.newBuilder().setBatchGet(batch(operation.getBatchGet())).build();
      case SCAN -> Outcome.newBuilder().setScan(scan(operation.getScan())).build();
      case REVERSE_SCAN ->
          Outcome.newBuilder().setReverseScan(reverseScan(operation.getReverseScan())).build();
      case OPEN_SESSION -> open();
      case FIND_OUTCOME ->
          Outcome.newBuilder()
              .setFindOutcome(FindOutcomeResult.newBuilder().setOutcome(once(id, operation)))
              .build();
      default -> once(id, operation);
    };
  }

  @GuardedBy("this")
  private Outcome open() {
    return Outcome.newBuilder()
        .setOpenSession(OpenSessionResult.newBuilder().setSession(++index).setWindow(1024))
        .build();
  }

  @GuardedBy("this")
  private Outcome once(RequestId id, Operation operation) {
    if (Long.compareUnsigned(id.getSession(), oldestSession) < 0) {
      return error(Failure.SESSION_EXPIRED);
    }
    RequestId known = id.toBuilder().clearFirstIncomplete().build();
    Outcome before = answered.get(known);
    if (before != null) {
      return before;
    }
    Outcome outcome = write(operation);
    answered.put(known, outcome);
    return outcome;
  }

  @GuardedBy("this")
  private Outcome write(Operation operation) {
    index++;
    try {
      return switch (operation.getKindCase()) {
        case PUT -> Outcome.newBuilder().setPut(put(operation.getPut())).build();
        case DELETE -> Outcome.newBuilder().setDelete(delete(operation.getDelete())).build();
        case COMPARE_AND_SET ->
            Outcome.newBuilder().setCompareAndSet(cas(operation.getCompareAndSet())).build();
        case INCREMENT ->
            Outcome.newBuilder().setIncrement(increment(operation.getIncrement())).build();
        case TOUCH -> Outcome.newBuilder().setTouch(touch(operation.getTouch())).build();
        case GET_AND_SET ->
            Outcome.newBuilder().setGetAndSet(getAndSet(operation.getGetAndSet())).build();
        case DELETE_RANGE ->
            Outcome.newBuilder().setDeleteRange(delete(operation.getDeleteRange())).build();
        case BATCH_WRITE ->
            Outcome.newBuilder().setBatchWrite(batch(operation.getBatchWrite())).build();
        case FIND_OUTCOME -> error(Failure.FENCED);
        default -> error(Failure.OPERATION_UNSUPPORTED);
      };
    } catch (NumberFormatException e) {
      return error(Failure.NOT_A_NUMBER);
    }
  }

  @GuardedBy("this")
  private PutResult put(Put put) {
    ByteString version = store(put.getKey(), put.getValue(), put.getTtlMillis());
    return PutResult.newBuilder().setVersion(version).build();
  }

  @GuardedBy("this")
  private DeleteResult delete(Delete delete) {
    return DeleteResult.newBuilder()
        .setExisted(rows.remove(delete.getKey()) != null)
        .setVersion(ByteString.copyFrom(new LogVersion(index, 0).toBytes()))
        .build();
  }

  @GuardedBy("this")
  private CompareAndSetResult cas(CompareAndSet cas) {
    Stored row = rows.get(cas.getKey());
    boolean holds =
        switch (cas.getExpectedCase()) {
          case ABSENT -> row == null;
          case PRESENT -> row != null;
          case VERSION -> row != null && row.version().equals(cas.getVersion());
          case EXPECTED_VALUE -> row != null && row.value().equals(cas.getExpectedValue());
          case EXPECTED_NOT_SET -> throw new AssertionError(cas);
        };
    CompareAndSetResult.Builder result = CompareAndSetResult.newBuilder().setApplied(holds);
    if (!holds) {
      if (row == null) {
        return result.build();
      }
      if (cas.getWantPresent()) {
        result.setPresent(get(cas.getKey()));
      }
      return result.setVersion(row.version()).build();
    }
    if (cas.getDelete()) {
      rows.remove(cas.getKey());
      return result.build();
    }
    ByteString version = store(cas.getKey(), cas.getValue(), cas.getTtlMillis());
    return result.setVersion(version).build();
  }

  @GuardedBy("this")
  private IncrementResult increment(Increment increment) {
    ByteString before = row(increment.getKey());
    long value =
        (before == null ? 0 : Long.parseLong(before.toStringUtf8())) + increment.getDelta();
    ByteString digits = ByteString.copyFromUtf8(Long.toString(value));
    return IncrementResult.newBuilder()
        .setValue(value)
        .setVersion(
            store(increment.getKey(), digits, before == null ? increment.getTtlMillis() : 0))
        .build();
  }

  @GuardedBy("this")
  private TouchResult touch(Touch touch) {
    Stored row = rows.get(touch.getKey());
    return row == null
        ? TouchResult.getDefaultInstance()
        : TouchResult.newBuilder()
            .setExisted(true)
            .setVersion(store(touch.getKey(), row.value(), touch.getTtlMillis()))
            .build();
  }

  @GuardedBy("this")
  private GetAndSetResult getAndSet(GetAndSet change) {
    Stored row = rows.get(change.getKey());
    GetAndSetResult.Builder result = GetAndSetResult.newBuilder();
    if (row != null) {
      result.setExisted(true).setOldValue(row.value());
    }
    if (change.getDelete()) {
      rows.remove(change.getKey());
      return result.build();
    }
    return result
        .setVersion(store(change.getKey(), change.getValue(), change.getTtlMillis()))
        .build();
  }

  /** Applies a batch non-atomically. Tests send only batches whose conditions hold. */
  @GuardedBy("this")
  private BatchWriteResult batch(BatchWrite batch) {
    BatchWriteResult.Builder results = BatchWriteResult.newBuilder().setApplied(true);
    for (BatchWrite.Write write : batch.getWritesList()) {
      BatchWriteResult.WriteResult.Builder result = results.addResultsBuilder();
      switch (write.getKindCase()) {
        case PUT -> result.setPut(put(write.getPut()));
        case DELETE -> result.setDelete(delete(write.getDelete()));
        case COMPARE_AND_SET -> result.setCompareAndSet(cas(write.getCompareAndSet()));
        case INCREMENT -> result.setIncrement(increment(write.getIncrement()));
        case KIND_NOT_SET -> throw new AssertionError(write);
      }
    }
    return results.build();
  }

  /** Stores a row, and returns its version. */
  @GuardedBy("this")
  private ByteString store(ByteString key, ByteString value, long expiryMillis) {
    ByteString version = ByteString.copyFrom(new LogVersion(index, 0).toBytes());
    rows.put(key, new Stored(value, version, expiryMillis));
    return version;
  }

  @GuardedBy("this")
  private GetResult get(ByteString key) {
    Stored row = rows.get(key);
    return row == null
        ? GetResult.getDefaultInstance()
        : GetResult.newBuilder()
            .setFound(true)
            .setValue(row.value())
            .setVersion(row.version())
            .setExpiresAtMillis(row.expiryMillis())
            .build();
  }

  @GuardedBy("this")
  private BatchGetResult batch(BatchGet batch) {
    BatchGetResult.Builder results = BatchGetResult.newBuilder();
    for (ByteString key : batch.getKeysList()) {
      results.addResults(get(key));
    }
    return results.build();
  }

  /** Deletes at most two rows per call. */
  @GuardedBy("this")
  private DeleteRangeResult delete(DeleteRange range) {
    ScanResult page =
        scan(
            Scan.newBuilder()
                .setShard(range.getShard())
                .setPrefix(range.getPrefix())
                .setStart(range.getStart())
                .setEnd(range.getEnd())
                .setLimit(2)
                .build());
    page.getRowsList().forEach(row -> rows.remove(row.getKey()));
    return DeleteRangeResult.newBuilder()
        .setDeleted(page.getRowsCount())
        .setNext(page.getNext())
        .build();
  }

  @GuardedBy("this")
  private ScanResult scan(Scan scan) {
    ScanResult.Builder page = ScanResult.newBuilder();
    for (Map.Entry<ByteString, Stored> row : rows.tailMap(scan.getStart(), true).entrySet()) {
      ByteString key = row.getKey();
      if (Shards.shardOf(key.toByteArray(), shards) != scan.getShard()
          || !key.startsWith(scan.getPrefix())) {
        continue;
      }
      if (!scan.getEnd().isEmpty() && BY_KEY.compare(key, scan.getEnd()) >= 0) {
        break;
      }
      if (page.getRowsCount() == scan.getLimit()) {
        return page.setNext(key).build();
      }
      page.addRows(
          ScanResult.Row.newBuilder()
              .setKey(key)
              .setValue(scan.getKeysOnly() ? ByteString.EMPTY : row.getValue().value())
              .setVersion(row.getValue().version())
              .setExpiresAtMillis(row.getValue().expiryMillis()));
    }
    return page.build();
  }

  @GuardedBy("this")
  private ScanResult reverseScan(Scan scan) {
    List<ScanResult.Row> all =
        new ArrayList<>(scan(scan.toBuilder().setLimit(Integer.MAX_VALUE).build()).getRowsList());
    Collections.reverse(all);
    List<ScanResult.Row> page = all.subList(0, Math.min(all.size(), scan.getLimit()));
    ScanResult.Builder result = ScanResult.newBuilder().addAllRows(page);
    if (page.size() < all.size()) {
      result.setNext(page.get(page.size() - 1).getKey());
    }
    return result.build();
  }

  private static Outcome error(Failure failure) {
    return Outcome.newBuilder()
        .setError(Error.newBuilder().setCode(failure.proto()).setMessage(failure.meaning()))
        .build();
  }
}
