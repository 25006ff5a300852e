package io.capstan.server.security;

import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.transport.PeerCertificates;
import io.grpc.Attributes;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthGrpc;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC interceptor that authenticates callers and rejects unauthenticated ones. The peer
 * service accepts only nodes, and the health service is open to everyone. Immutable.
 */
public final class CallerInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final Authenticator authenticator;

  public CallerInterceptor(Authenticator authenticator) {
    this.authenticator = authenticator;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    String service = String.valueOf(call.getMethodDescriptor().getServiceName());
    if (service.equals(HealthGrpc.SERVICE_NAME)) {
      return next.startCall(call, headers);
    }
    boolean forNodes = service.equals(PeerGrpc.SERVICE_NAME);
    if (!authenticator.required() && !forNodes) {
      return next.startCall(call, headers);
    }
    Caller caller;
    try {
      caller = caller(call, headers, forNodes);
    } catch (CapstanException refusal) {
      StatusRuntimeException status = GrpcErrors.toStatus(refusal.error());
      Metadata trailers = Status.trailersFromThrowable(status);
      call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
      return new ServerCall.Listener<>() {};
    }
    return Contexts.interceptCall(caller.asCurrent(), call, headers, next);
  }

  private Caller caller(ServerCall<?, ?> call, Metadata headers, boolean forNodes) {
    Attributes connection = call.getAttributes();
    String address = address(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    String method = call.getMethodDescriptor().getFullMethodName();
    String header = headers.get(AUTHORIZATION);
    String token = header == null ? "" : header;
    List<X509Certificate> chain =
        header == null
            ? PeerCertificates.of(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
            : List.of();
    return forNodes
        ? authenticator.authenticateNode(token, chain, address, method)
        : authenticator.authenticate(token, chain, address, method);
  }

  /** Returns the IP address for the audit log, or an empty string if there is none. */
  public static String address(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress internet
        ? internet.getAddress().getHostAddress()
        : "";
  }
}
