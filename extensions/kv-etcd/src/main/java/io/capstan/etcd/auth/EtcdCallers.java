package io.capstan.etcd.auth;

import io.capstan.error.CapstanException;
import io.capstan.etcd.store.EtcdError;
import io.capstan.server.frontend.etcd.PortTls;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Access;
import io.capstan.server.security.Authenticator;
import io.capstan.server.security.Caller;
import io.capstan.server.security.CallerInterceptor;
import io.capstan.server.security.Need;
import io.capstan.server.transport.AnonymousCalls;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The interceptor that authenticates etcd clients and sets {@link Caller#current}. The services
 * authorize each operation. Thread-safe.
 */
public final class EtcdCallers implements ServerInterceptor {
  /** The header in which etcd's gRPC clients send their token. */
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final Authenticator authenticator;
  private final Access access;
  private final Supplier<ClusterState> cluster;

  public EtcdCallers(Authenticator authenticator, Access access, Supplier<ClusterState> cluster) {
    this.authenticator = authenticator;
    this.access = access;
    this.cluster = cluster;
  }

  /** Returns the service behind this interceptor, or the service itself if users are disabled. */
  public BindableService guard(ServerServiceDefinition service) {
    return () -> authenticator.required() ? ServerInterceptors.intercept(service, this) : service;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Caller caller;
    try {
      caller = caller(call, token(headers));
    } catch (StatusRuntimeException | CapstanException refusal) {
      call.close(EtcdError.of(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return Contexts.interceptCall(caller.asCurrent(), call, headers, next);
  }

  private Caller caller(ServerCall<?, ?> call, String token) {
    Attributes connection = call.getAttributes();
    return caller(
        call.getMethodDescriptor().getFullMethodName(),
        token,
        Objects.requireNonNullElse(connection.get(PortTls.CLIENT_CHAIN), List.of()),
        CallerInterceptor.address(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
  }

  /** Returns the caller of a method, or throws an exception for {@link EtcdError#of} to convert. */
  public Caller caller(String method, String token, List<X509Certificate> chain, String address) {
    if (authenticator.required() && !cluster.get().formed()) {
      // The users are not known yet. Clients retry this error, but give up after a rejected login.
      throw EtcdError.NO_LEADER.exception();
    }
    if (AnonymousCalls.ETCD_METHODS.contains(method)) {
      return authenticator.identify("", List.of(), address, method);
    }
    Caller caller;
    try {
      caller = authenticator.authenticate(token, chain, address, method);
    } catch (CapstanException refusal) {
      // A client that has a password authenticates again after either error.
      throw (token.isEmpty() ? EtcdError.USER_EMPTY : EtcdError.INVALID_AUTH_TOKEN).exception();
    }
    access.check(caller, Need.KNOWN);
    return caller;
  }

  private static String token(Metadata headers) {
    String token = headers.get(TOKEN);
    return token != null ? token : Objects.requireNonNullElse(headers.get(AUTHORIZATION), "");
  }
}
