package io.capstan.etcd;

import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;

/** etcd's Watch service. */
final class WatchService extends WatchGrpc.WatchImplBase {
  private final Stores stores;
  private final Executor watching;

  /**
   * Makes the service.
   *
   * @param watching one thread, which does all that concerns watches
   */
  WatchService(Stores stores, Executor watching) {
    this.stores = stores;
    this.watching = watching;
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
    return new WatchStream(stores, (ServerCallStreamObserver<WatchResponse>) answers, watching);
  }
}
