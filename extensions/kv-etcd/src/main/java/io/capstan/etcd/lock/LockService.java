package io.capstan.etcd.lock;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.Stores;
import io.capstan.v1.Transaction;
import io.etcd.jetcd.api.lock.LockGrpc;
import io.etcd.jetcd.api.lock.LockRequest;
import io.etcd.jetcd.api.lock.LockResponse;
import io.etcd.jetcd.api.lock.UnlockRequest;
import io.etcd.jetcd.api.lock.UnlockResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletionStage;

/** etcd's Lock service. */
public final class LockService extends LockGrpc.LockImplBase {
  private final Stores stores;

  public LockService(Stores stores) {
    this.stores = stores;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> answer) {
    CompletionStage<?> cancelled = Calls.cancelled(answer);
    stores.answer(
        answer,
        store ->
            WaitQueues.await(
                    store, request.getName(), request.getLease(), ByteString.EMPTY, cancelled)
                .thenApply(members ->
                    LockResponse.newBuilder()
                        .setHeader(store.header(members.revision()))
                        .setKey(store.keys().toEtcd(members.first().orElseThrow().getKey()))
                        .build()));
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> answer) {
    stores.answer(
        answer,
        store ->
            store
                .coordination()
                .transact(
                    Transaction.newBuilder()
                        .addThen(WaitQueue.leaving(store.keys().stored(request.getKey())))
                        .build())
                .thenApply(done ->
                    UnlockResponse.newBuilder()
                        .setHeader(store.header(done.getRevision()))
                        .build()));
  }
}
