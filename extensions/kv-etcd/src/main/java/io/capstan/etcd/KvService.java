package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.client.ShardHistory;
import io.capstan.v1.TransactionResult;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.CompactionResponse;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.DeleteRangeResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** etcd's KV service. Every write is executed as a transaction. */
final class KvService extends KVGrpc.KVImplBase {
  private final Stores stores;

  KvService(Stores stores) {
    this.stores = stores;
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
    stores.answer(
        answer,
        store -> {
          ShardHistory history = request.getSerializable() ? store.local() : store.history();
          return history
              .range(RangeCall.firstPage(request, store.keys()))
              .thenCompose(
                  first ->
                      new RangeCall(request, store.keys(), history)
                          .from(first.getRange())
                          .thenApply(
                              rows -> rows.setHeader(store.header(first.getRevision())).build()));
        });
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> answer) {
    stores.answer(
        answer,
        store ->
            one(store, RequestOp.newBuilder().setRequestPut(request))
                .thenApply(ResponseOp::getResponsePut));
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> answer) {
    stores.answer(
        answer,
        store ->
            one(store, RequestOp.newBuilder().setRequestDeleteRange(request))
                .thenApply(ResponseOp::getResponseDeleteRange));
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> answer) {
    stores.answer(answer, store -> transact(store, request));
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> answer) {
    stores.answer(
        answer,
        store -> {
          if (request.getRevision() < 1) {
            throw EtcdError.COMPACTED.exception();
          }
          return store
              .history()
              .compact(Store.clamp(request.getRevision()))
              .thenApply(
                  done ->
                      CompactionResponse.newBuilder()
                          .setHeader(store.header(done.getRevision()))
                          .build());
        });
  }

  private static CompletionStage<ResponseOp> one(Store store, RequestOp.Builder op) {
    return transact(store, TxnRequest.newBuilder().addSuccess(op).build())
        .thenApply(response -> response.getResponses(0));
  }

  private static CompletionStage<TxnResponse> transact(Store store, TxnRequest request) {
    return store
        .history()
        .transact(new TxnRequests(store.keys()).of(request))
        .thenCompose(
            done -> {
              String missing = done.getTransaction().getRowsMissing();
              return missing.isEmpty()
                  ? response(
                          store, store.header(done.getRevision()), request, done.getTransaction())
                      .exceptionallyCompose(
                          failure -> appliedButUnreadable(EtcdError.of(failure).getDescription()))
                  : appliedButUnreadable(missing);
            });
  }

  /**
   * Reports that a request was applied but its result is unreadable. etcd has no such error, and
   * most of its errors would imply that the request had no effect.
   */
  private static CompletionStage<TxnResponse> appliedButUnreadable(Object reason) {
    return CompletableFuture.failedFuture(
        Status.UNKNOWN
            .withDescription(
                "capstan: the request was applied, but its rows cannot be read: " + reason)
            .asRuntimeException());
  }

  private static CompletionStage<TxnResponse> response(
      Store store, ResponseHeader header, TxnRequest request, TransactionResult result) {
    List<RequestOp> ops =
        result.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    CompletionStage<TxnResponse.Builder> response =
        completedFuture(
            TxnResponse.newBuilder().setHeader(header).setSucceeded(result.getSucceeded()));
    for (int i = 0; i < ops.size(); i++) {
      RequestOp op = ops.get(i);
      TransactionResult.Step step = result.getSteps(i);
      response =
          response.thenCompose(
              builder -> response(store, header, op, step).thenApply(builder::addResponses));
    }
    return response.thenApply(TxnResponse.Builder::build);
  }

  private static CompletionStage<ResponseOp> response(
      Store store, ResponseHeader header, RequestOp op, TransactionResult.Step step) {
    ResponseOp.Builder response = ResponseOp.newBuilder();
    TransactionResult.Written written = step.getWritten();
    if (op.hasRequestRange()) {
      return new RangeCall(op.getRequestRange(), store.keys(), store.history())
          .from(step.getRange())
          .thenApply(rows -> response.setResponseRange(rows.setHeader(header)).build());
    }
    if (op.hasRequestTxn()) {
      return response(store, header, op.getRequestTxn(), step.getNested())
          .thenApply(nested -> response.setResponseTxn(nested).build());
    }
    if (op.hasRequestPut()) {
      PutResponse.Builder put = response.getResponsePutBuilder().setHeader(header);
      written.getBeforeList().forEach(row -> put.setPrevKv(store.keys().toEtcd(row)));
    } else {
      DeleteRangeResponse.Builder delete =
          response.getResponseDeleteRangeBuilder().setHeader(header).setDeleted(written.getRows());
      written.getBeforeList().forEach(row -> delete.addPrevKvs(store.keys().toEtcd(row)));
    }
    return completedFuture(response.build());
  }
}
