package io.capstan.etcd.watch;

import io.capstan.etcd.store.LeaderRequirement;
import io.capstan.etcd.store.Stores;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/** etcd's Watch service. */
public final class WatchService extends WatchGrpc.WatchImplBase {

  private final Stores stores;
  private final Executor watching;
  private final LeaderProbe leader;
  private final AtomicInteger watchers = new AtomicInteger();

  /** Creates the service. {@code watching} handles all watches and must be single-threaded. */
  public WatchService(Stores stores, Executor watching) {
    this.stores = stores;
    this.watching = watching;
    this.leader = new LeaderProbe(watching);
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
    var stream =
        new WatchStream(
            stores, (ServerCallStreamObserver<WatchResponse>) answers, watching, watchers, leader);
    if (LeaderRequirement.isRequested()) {
      watching.execute(stream::endWithoutLeader);
    }
    return stream;
  }

  /** Returns the number of watchers on all streams. */
  public int watchers() {
    return watchers.get();
  }
}
