package io.capstan.etcd.store;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import java.util.function.BooleanSupplier;

/**
 * An interceptor for etcd's "require leader" header. It refuses a call with that header at once if
 * this node knows no leader, so that the client can try another node.
 */
public record LeaderRequirement(BooleanSupplier leaderless) implements ServerInterceptor {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<Boolean> REQUIRED = Context.keyWithDefault("hasleader", false);

  /** Returns true if the current call has the header. */
  public static boolean isRequested() {
    return REQUIRED.get();
  }

  public BindableService addedTo(BindableService service) {
    return () -> ServerInterceptors.intercept(service, this);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!"true".equals(headers.get(HEADER))) {
      return next.startCall(call, headers);
    }
    if (leaderless.getAsBoolean()) {
      call.close(EtcdError.NO_LEADER.status(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return Contexts.interceptCall(Context.current().withValue(REQUIRED, true), call, headers, next);
  }
}
