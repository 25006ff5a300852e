package io.capstan.server.frontend.etcd;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.util.concurrent.TimeoutException;

/**
 * A way for a service to abort its call and discard unsent messages. Closing the call does not do
 * that, because the status queues behind them. gRPC resets the stream only if the call's context is
 * canceled with a timeout, and only a stream tracer can give that context a cancelable parent.
 */
public final class CallAbort extends ServerStreamTracer.Factory {
  private static final Context.Key<Runnable> ACTION =
      Context.keyWithDefault("capstan-abort", () -> {});

  private static final ServerStreamTracer TRACER =
      new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          Context.CancellableContext parent = context.withCancellation();
          return with(
              parent, () -> parent.cancel(new TimeoutException("the client is not reading")));
        }
      };

  CallAbort() {}

  /** Returns a context for a call that the given thread-safe action aborts. */
  public static Context with(Context context, Runnable abort) {
    return context.withValue(ACTION, abort);
  }

  /** Returns the action that aborts the current call. */
  public static Runnable ofCurrentCall() {
    return ACTION.get();
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return TRACER;
  }
}
