package io.capstan.etcd.kv;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.server.core.history.TransactionResults;
import io.capstan.v1.Change;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.TransactionResult;
import io.etcd.jetcd.api.DeleteRangeResponse;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A builder of the response to an executed transaction. The result normally includes the first page
 * of each range and the previous rows. If it does not, or if they were dropped to wait for memory,
 * they are read from the history at each step's position.
 *
 * <p>Thread safety: steps are processed one at a time.
 */
final class TxnResponses {
  private final Reads reads;
  private final ResponseHeader header;
  private final TransactionResult withoutRows;
  private final boolean wrote;

  /** The result with its rows, until the first attempt takes it. */
  private @Nullable TransactionResult withRows;

  private boolean rowsIncluded;

  /** The number of changes made by the steps processed so far. */
  private int changed;

  TxnResponses(Reads reads, HistoryResult done) {
    TransactionResult result = done.getTransaction();
    this.reads = reads;
    this.header = reads.store().header(done.getRevision());
    this.withRows = result.getRowsMissing().isEmpty() ? result : null;
    this.withoutRows = TransactionResults.withoutRows(result);
    this.wrote = wrote(result);
  }

  private static boolean wrote(TransactionResult result) {
    for (TransactionResult.Step step : result.getStepsList()) {
      if (step.getWritten().getRows() > 0 || wrote(step.getNested())) {
        return true;
      }
    }
    return false;
  }

  CompletionStage<TxnResponse> to(TxnRequest request) {
    var response = reads.account().assemble(() -> attempt(request));
    return wrote ? response.exceptionallyCompose(this::appliedButUnreadable) : response;
  }

  /** Makes one attempt to build the response, which fails if memory is short. */
  CompletionStage<TxnResponse> attempt(TxnRequest request) {
    TransactionResult result = withRows == null ? withoutRows : withRows;
    rowsIncluded = withRows != null;
    withRows = null;
    changed = 0;
    int held = result.getSerializedSize();
    reads.account().charge(held);
    return response(request, result)
        .whenComplete((response, failure) -> reads.account().refund(held));
  }

  /**
   * Reports that a request was applied but its result is unreadable. etcd has no such error, and
   * most of its errors would imply that the request had no effect.
   */
  private CompletionStage<TxnResponse> appliedButUnreadable(Throwable failure) {
    return failedFuture(
        Status.UNKNOWN
            .withDescription(
                "capstan: the request was applied as revision %d, but its rows cannot be read: %s"
                    .formatted(header.getRevision(), EtcdError.of(failure).getDescription()))
            .asRuntimeException());
  }

  private CompletionStage<TxnResponse> response(TxnRequest request, TransactionResult result) {
    List<RequestOp> ops =
        result.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    CompletionStage<TxnResponse.Builder> response =
        completedFuture(
            TxnResponse.newBuilder().setHeader(header).setSucceeded(result.getSucceeded()));
    for (int i = 0; i < ops.size(); i++) {
      RequestOp op = ops.get(i);
      TransactionResult.Step step = result.getSteps(i);
      response =
          response.thenCompose(builder -> response(op, step).thenApply(builder::addResponses));
    }
    return response.thenApply(TxnResponse.Builder::build);
  }

  private CompletionStage<ResponseOp.Builder> response(RequestOp op, TransactionResult.Step step) {
    ResponseOp.Builder response = ResponseOp.newBuilder();
    TransactionResult.Written written = step.getWritten();
    return switch (op.getRequestCase()) {
      case REQUEST_RANGE ->
          range(op.getRequestRange(), step.getRange())
              .thenApply(rows -> response.setResponseRange(rows.toBuilder().setHeader(header)));
      case REQUEST_TXN ->
          response(op.getRequestTxn(), step.getNested()).thenApply(response::setResponseTxn);
      case REQUEST_PUT -> {
        var put = PutResponse.newBuilder().setHeader(header);
        yield previous(op.getRequestPut().getPrevKv(), written, put::setPrevKv)
            .thenApply(done -> response.setResponsePut(put));
      }
      case REQUEST_DELETE_RANGE -> {
        var delete =
            DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(written.getRows());
        yield previous(op.getRequestDeleteRange().getPrevKv(), written, delete::addPrevKvs)
            .thenApply(done -> response.setResponseDeleteRange(delete));
      }
      case REQUEST_NOT_SET -> throw new AssertionError("already validated");
    };
  }

  private CompletionStage<RangeResponse> range(RangeRequest request, RangeResult page) {
    RangeCall call = new RangeCall(reads, request);
    if (rowsIncluded) {
      return call.from(page);
    }
    Range first = RangeCall.firstPage(request, reads.store().keys());
    return call.read(first.hasRevision() ? first : first.toBuilder().setBefore(position()).build());
  }

  private Position position() {
    return Position.newBuilder()
        .setRevision(header.getRevision() + (wrote ? 0 : 1))
        .setChange(changed)
        .build();
  }

  /** Advances past a write, and passes on the rows that it replaced if they are wanted. */
  private CompletionStage<Boolean> previous(
      boolean wanted, TransactionResult.Written written, Consumer<KeyValue> rows) {
    Position from = position();
    changed += written.getRows();
    written.getBeforeList().forEach(row -> rows.accept(reads.keep(row)));
    return readPrevious(from, wanted && !rowsIncluded ? written.getRows() : 0, rows);
  }

  private CompletionStage<Boolean> readPrevious(
      Position from, int changes, Consumer<KeyValue> rows) {
    if (changes == 0) {
      return completedFuture(true);
    }
    reads.account().charge(MemoryAccount.PAGE_BYTES);
    return reads
        .history()
        .changes(ReadChanges.newBuilder().setFrom(from).setWantBefore(true).build())
        .thenComposeAsync(
            page -> {
              reads.account().refund(MemoryAccount.PAGE_BYTES);
              int taken = Math.min(changes, page.getChangesCount());
              for (Change change : page.getChangesList().subList(0, taken)) {
                if (change.hasBefore()) {
                  rows.accept(reads.keep(change.getBefore()));
                }
              }
              return readPrevious(page.getNext(), changes - taken, rows);
            },
            reads.store().workers());
  }
}
