package io.capstan.server.transport;

import io.grpc.Context;
import java.util.concurrent.TimeoutException;

/**
 * A way to abort a gRPC call and discard its unsent messages. Closing the call does not do that,
 * because the status queues behind them. gRPC resets the stream only if the call's original context
 * is canceled with a timeout.
 */
public final class CallAbort {
  private static final Context.Key<Context> ORIGINAL = Context.key("capstan-original-context");

  private CallAbort() {}

  /**
   * Returns the context from which an interceptor must derive its own to keep the call abortable.
   */
  public static Context parentContext() {
    return Context.current().withValue(ORIGINAL, original());
  }

  /** Returns an action that aborts the current call. Any thread may run it. */
  public static Runnable ofCurrentCall() {
    return original() instanceof Context.CancellableContext call
        ? () -> call.cancel(new TimeoutException("the client is not reading its response"))
        : () -> {};
  }

  private static Context original() {
    Context remembered = ORIGINAL.get();
    return remembered == null ? Context.current() : remembered;
  }
}
