package io.capstan.etcd;

import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/** etcd's Watch service. */
final class WatchService extends WatchGrpc.WatchImplBase {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<Boolean> NEEDS_LEADER =
      Context.keyWithDefault("hasleader", false);

  private final Stores stores;
  private final Executor watching;
  private final AtomicInteger watchers = new AtomicInteger();

  /** Creates the service. {@code watching} handles all watches and must be single-threaded. */
  WatchService(Stores stores, Executor watching) {
    this.stores = stores;
    this.watching = watching;
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
    var stream =
        new WatchStream(
            stores, (ServerCallStreamObserver<WatchResponse>) answers, watching, watchers);
    if (NEEDS_LEADER.get()) {
      watching.execute(stream::endWithoutLeader);
    }
    return stream;
  }

  /** Returns the number of watchers on all streams. */
  int watchers() {
    return watchers.get();
  }

  /** Returns this service with an interceptor that reads whether a client requires a leader. */
  BindableService withHeaders() {
    ServerInterceptor headerReader =
        new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            boolean needed = "true".equals(headers.get(HAS_LEADER));
            return Contexts.interceptCall(
                Context.current().withValue(NEEDS_LEADER, needed), call, headers, next);
          }
        };
    return () -> ServerInterceptors.intercept(this, headerReader);
  }
}
