package io.capstan.etcd.kv;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.GatewayHistory;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.protocol.Feature;
import io.capstan.v1.Range;
import io.capstan.v1.Transaction;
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
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** etcd's KV service. Every write is executed as a transaction. */
public final class KvService extends KVGrpc.KVImplBase {
  /**
   * The number of times that a read of the current rows starts again because a compaction overtook
   * its pages.
   */
  private static final int RESTARTS_MAX = 3;

  private final Stores stores;
  private final RangeCounts counts = new RangeCounts();

  public KvService(Stores stores) {
    this.stores = stores;
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
    stores.answerWithinBudget(
        answer,
        (store, account) -> {
          var reads =
              new Reads(
                  store,
                  request.getSerializable() ? store.local() : store.history(),
                  account,
                  counts);
          Range first = RangeCall.firstPage(request, store.keys());
          int restarts = request.getRangeEnd().isEmpty() || first.hasRevision() ? 0 : RESTARTS_MAX;
          return account.assemble(
              () -> restarting(account, restarts, () -> new RangeCall(reads, request).read(first)));
        });
  }

  private static <T> CompletionStage<T> restarting(
      MemoryAccount account, int restarts, Supplier<CompletionStage<T>> read) {
    if (restarts == 0) {
      return read.get();
    }
    return read.get()
        .exceptionallyCompose(failure -> {
          if (!Calls.is(failure, Failure.REVISION_COMPACTED)) {
            return failedFuture(failure);
          }
          account.refund(account.charged());
          return restarting(account, restarts - 1, read);
        });
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> answer) {
    if (request.getPrevKv()) {
      one(RequestOp.newBuilder().setRequestPut(request), answer, ResponseOp::getResponsePut);
      return;
    }
    stores.answer(
        answer,
        store ->
            store
                .history()
                .transact(new TxnRequests(store.keys()).of(request))
                .thenApply(done ->
                    PutResponse.newBuilder().setHeader(store.header(done.getRevision())).build()));
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> answer) {
    one(
        RequestOp.newBuilder().setRequestDeleteRange(request),
        answer,
        ResponseOp::getResponseDeleteRange);
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> answer) {
    stores.answerWithinBudget(answer, (store, account) -> transact(store, account, request));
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
              .thenApply(done ->
                  CompactionResponse.newBuilder()
                      .setHeader(store.header(done.getRevision()))
                      .build());
        });
  }

  private <T> void one(
      RequestOp.Builder op, StreamObserver<T> answer, Function<ResponseOp, T> extract) {
    TxnRequest request = TxnRequest.newBuilder().addSuccess(op).build();
    stores.answerWithinBudget(
        answer,
        (store, account) ->
            transact(store, account, request)
                .thenApply(response -> extract.apply(response.getResponses(0))));
  }

  private CompletionStage<TxnResponse> transact(
      Store store, MemoryAccount account, TxnRequest request) {
    Transaction transaction = new TxnRequests(store.keys()).of(request);
    boolean readOnly = TxnRequests.hasOnlyRanges(request, range -> true);
    // Comparisons stay linearizable unless a range explicitly asks for less.
    boolean serializable =
        store.supports(Feature.LARGE_HISTORY_WRITES)
            && TxnRequests.hasOnlyRanges(request, RangeRequest::getSerializable)
            && !TxnRequests.hasOnlyRanges(request, range -> false);
    GatewayHistory history = serializable ? store.local() : store.history();
    Reads reads = new Reads(store, history, account, counts);
    if (!readOnly) {
      return history
          .transact(transaction)
          .thenCompose(done -> new TxnResponses(reads, done).to(request));
    }
    Supplier<CompletionStage<TxnResponse>> read =
        () ->
            history
                .evaluate(transaction)
                .thenCompose(done -> new TxnResponses(reads, done).attempt(request));
    return account.assemble(() -> restarting(account, RESTARTS_MAX, read));
  }
}
