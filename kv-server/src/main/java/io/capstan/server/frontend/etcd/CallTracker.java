package io.capstan.server.frontend.etcd;

import io.capstan.runtime.Ticker;
import io.capstan.server.observability.metrics.EtcdMeters;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An interceptor that tracks the calls on the etcd port, for metrics and for draining. gRPC
 * intercepts only registered methods, so clients cannot create new label values. Thread-safe.
 */
public final class CallTracker implements ServerInterceptor {
  /** The unary methods that wait for other clients, without a time limit. */
  private static final Set<String> WAITING = Set.of("Lock", "Campaign");

  private final EtcdMeters meters;
  private final Ticker ticker;
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger openShort = new AtomicInteger();

  public CallTracker(EtcdMeters meters, Ticker ticker) {
    this.meters = meters;
    this.ticker = ticker;
  }

  /** Returns the number of calls and streams in progress. */
  public int open() {
    return open.get();
  }

  /** Returns true if a unary call other than Lock or Campaign is in flight. */
  public boolean hasShortCalls() {
    return openShort.get() > 0;
  }

  private void count(ServerCall<?, ?> call, int change) {
    var method = call.getMethodDescriptor();
    open.addAndGet(change);
    if (method.getType() == MethodType.UNARY
        && !WAITING.contains(String.valueOf(method.getBareMethodName()))) {
      openShort.addAndGet(change);
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    var timed = new TimedCall<>(call);
    ServerCall.Listener<Q> listener = next.startCall(timed, headers);
    count(call, 1);
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onCancel() {
        count(call, -1);
        timed.recordOnce(Status.CANCELLED);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        count(call, -1);
        timed.recordOnce(Status.UNKNOWN); // gRPC closes a call itself if the handler throws
        super.onComplete();
      }
    };
  }

  private final class TimedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final long startNanos = ticker.nanos();
    private final AtomicBoolean recorded = new AtomicBoolean();

    TimedCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      recordOnce(status);
      super.close(status, trailers);
    }

    void recordOnce(Status status) {
      if (recorded.getAndSet(true)) {
        return;
      }
      String method = String.valueOf(getMethodDescriptor().getBareMethodName());
      meters.completed(method, status.getCode().name());
      if (getMethodDescriptor().getType() == MethodType.UNARY) {
        meters.recordDuration(method, ticker.nanos() - startNanos);
      }
    }
  }
}
