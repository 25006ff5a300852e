package io.capstan.client.transport;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetTimeRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A check that an idle tunnel still reaches its member, before a pipeline sends on it. A partition
 * behind the seed takes 15 s to break a tunnel, and every write sent meanwhile would have an
 * unknown outcome. One instance serves one tunnel. Thread-safe.
 */
final class IdleCheck implements ClientInterceptor {
  private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Ticker ticker;
  private volatile long heardNanos;

  IdleCheck(Ticker ticker) {
    this.ticker = ticker;
    this.heardNanos = ticker.nanos();
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel tunnel) {
    ClientCall<Q, R> call = tunnel.newCall(method, options);
    return method.getType().clientSendsOneMessage() ? call : new CheckedCall<>(call, tunnel);
  }

  private final class CheckedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
    private final Channel tunnel;
    private final AtomicBoolean checking = new AtomicBoolean();
    private volatile Runnable onReady = () -> {};
    private volatile boolean checkFailed;
    private volatile boolean canceled;

    CheckedCall(ClientCall<Q, R> call, Channel tunnel) {
      super(call);
      this.tunnel = tunnel;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      onReady = listener::onReady;
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onMessage(R message) {
              heardNanos = ticker.nanos();
              super.onMessage(message);
            }
          },
          headers);
    }

    @Override
    public boolean isReady() {
      if (checkFailed) {
        // Nothing else would wake the queued requests. The cause is omitted: it may be definite.
        canceled = true;
        cancel("the tunnel no longer reaches the node", null);
        return false;
      }
      if (ticker.nanos() - heardNanos < IDLE_NANOS) {
        return super.isReady();
      }
      if (super.isReady() && checking.compareAndSet(false, true)) {
        Context.ROOT.run(this::check); // the current context may belong to an unrelated call
      }
      return false;
    }

    @Override
    public void halfClose() {
      if (!canceled) { // gRPC would throw, and the caller may not have seen the call end yet
        super.halfClose();
      }
    }

    private void check() {
      Futures.onCompletion(
          UnaryAnswer.call(
              AdminGrpc.newStub(tunnel),
              AdminGrpc.AdminStub::getTime,
              GetTimeRequest.getDefaultInstance()),
          (time, failure) -> checked(failure));
    }

    /** Counts a refusal as a response too, such as that of a release without the method. */
    private void checked(@Nullable Throwable thrown) {
      checking.set(false);
      Failure failure = thrown == null ? null : GrpcErrors.fromStatus(thrown).failure();
      if (failure != Failure.UNAVAILABLE && failure != Failure.OUTCOME_UNKNOWN) {
        heardNanos = ticker.nanos();
      } else {
        checkFailed = true;
      }
      onReady.run();
    }
  }
}
