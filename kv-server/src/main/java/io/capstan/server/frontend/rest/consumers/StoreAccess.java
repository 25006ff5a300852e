package io.capstan.server.frontend.rest.consumers;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerGaps;
import io.capstan.consumer.ConsumerId;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.v1.Delete;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** A caller's STRONG reads and transactions in the keyspace that stores a consumer. */
record StoreAccess(Call call, String keyspace) {
  /**
   * Executes an operation with the caller's roles, and adds what it saw to the caller's session.
   * The stage fails if the outcome is an error.
   */
  static CompletionStage<Outcome> execute(
      Call call, String keyspace, int incarnation, Operation.Builder operation) {
    OperationHeader header =
        OperationHeader.newBuilder()
            .setKeyspace(keyspace)
            .setKeyspaceIncarnation(incarnation)
            .setLevel(Level.LEVEL_STRONG)
            .setRegion(call.region())
            .build();
    return call.backend
        .gateway()
        .execute(call.caller, header, operation.build(), call.remaining())
        .thenApply(done -> {
          if (done.outcome().hasError()) {
            throw CapstanException.from(done.outcome().getError());
          }
          call.extendSession(done.header().getSession());
          return done.outcome();
        });
  }

  /** Reads a consumer's rows. */
  CompletionStage<StoredRows> read(ConsumerId id) {
    Supplier<CompletionStage<StoredRows>> once =
        () -> scanAll(id.recordKey()).thenApply(rows -> StoredRows.of(id, rows));
    return once.get()
        // The pages of a long scan may have straddled a move of slices.
        .thenCompose(rows -> rows.isIntact() ? completedFuture(rows) : once.get())
        .thenApply(rows -> {
          if (!rows.isIntact()) {
            throw ConsumerGaps.lostRows(id, keyspace);
          }
          return rows;
        });
  }

  /** Reads all rows with a prefix, in key order. */
  CompletionStage<Map<ByteString, ScanResult.Row>> scanAll(byte[] prefix) {
    return scanInto(
        new LinkedHashMap<>(), Scan.newBuilder().setPrefix(ByteString.copyFrom(prefix)));
  }

  private CompletionStage<Map<ByteString, ScanResult.Row>> scanInto(
      Map<ByteString, ScanResult.Row> rows, Scan.Builder range) {
    return scan(range.setLimit(Limits.SCAN_ROWS_MAX))
        .thenCompose(page -> {
          call.reserve(page.getSerializedSize());
          page.getRowsList().forEach(row -> rows.put(row.getKey(), row));
          return page.getNext().isEmpty()
              ? completedFuture(rows)
              : scanInto(rows, range.setStart(page.getNext()));
        });
  }

  /** Reads one page, as of one instant. */
  CompletionStage<ScanResult> scan(Scan.Builder range) {
    var read = Transact.Step.newBuilder().setScan(RangeRead.newBuilder().setScan(range));
    return transact(List.of(read.build())).thenApply(result -> result.getResults(0).getPage());
  }

  CompletionStage<TransactResult> transact(List<Transact.Step> steps) {
    var operation = Operation.newBuilder().setTransact(Transact.newBuilder().addAllSteps(steps));
    return execute(call, keyspace, 0, operation).thenApply(Outcome::getTransact);
  }

  /** Runs steps, if there are any, and returns false if a condition has failed. */
  CompletionStage<Boolean> commit(List<Transact.Step> steps) {
    return steps.isEmpty()
        ? completedFuture(true)
        : transact(steps).thenApply(TransactResult::getApplied);
  }

  static Transact.Step put(byte[] key, ByteString value, Duration ttl) {
    return Transact.Step.newBuilder()
        .setPut(
            Put.newBuilder()
                .setKey(ByteString.copyFrom(key))
                .setValue(value)
                .setTtlMillis(ttl.toMillis()))
        .build();
  }

  static Transact.Step delete(ByteString key) {
    return Transact.Step.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build();
  }
}
