package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.server.security.Caller.Proof;
import io.capstan.transport.Certificates;
import io.capstan.transport.CommonNames;
import io.grpc.Attributes;
import io.grpc.Context;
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
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * The gRPC interceptor that authenticates callers and rejects unauthenticated ones. The peer
 * service accepts only nodes, and the health service is open to everyone. Immutable.
 */
public final class CallerInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final Access access;
  private final boolean users;

  /** Creates the interceptor. Client-facing services require authentication if {@code users}. */
  public CallerInterceptor(Access access, boolean users) {
    this.access = access;
    this.users = users;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    String service = String.valueOf(call.getMethodDescriptor().getServiceName());
    if (service.equals(HealthGrpc.SERVICE_NAME)) {
      return next.startCall(call, headers);
    }
    boolean forNodes = service.equals(PeerGrpc.SERVICE_NAME);
    if (!users && !forNodes) {
      return next.startCall(call, headers);
    }
    Caller caller = new Caller("", Proof.NONE, ByteString.EMPTY, address(call.getAttributes()));
    try {
      caller = caller(call.getAttributes(), headers);
      if (forNodes && caller.proof() != Proof.NODE) {
        throw CapstanException.of(Failure.PERMISSION_DENIED, "only nodes may call this service");
      }
    } catch (CapstanException refusal) {
      access.noteRefusal(caller, call.getMethodDescriptor().getFullMethodName(), refusal);
      StatusRuntimeException status = GrpcErrors.toStatus(refusal.error());
      Metadata trailers = Status.trailersFromThrowable(status);
      call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
      return new ServerCall.Listener<>() {};
    }
    return Contexts.interceptCall(
        Context.current().withValue(Caller.KEY, caller), call, headers, next);
  }

  private Caller caller(Attributes connection, Metadata headers) {
    String address = address(connection);
    String authorization = headers.get(AUTHORIZATION);
    if (authorization != null) {
      return access.holder(Tokens.ofHeader(authorization), address);
    }
    return certificate(connection)
        .flatMap(CommonNames::of)
        .map(
            name ->
                new Caller(
                    name,
                    name.equals(Certificates.NODE) ? Proof.NODE : Proof.CERTIFICATE,
                    ByteString.EMPTY,
                    address))
        .orElseThrow(
            () ->
                CapstanException.of(
                    Failure.UNAUTHENTICATED,
                    "this cluster requires authentication; send a certificate or a token"));
  }

  private static Optional<X509Certificate> certificate(Attributes connection) {
    SSLSession session = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    try {
      return session != null && session.getPeerCertificates()[0] instanceof X509Certificate found
          ? Optional.of(found)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty(); // The caller presented no certificate.
    }
  }

  private static String address(Attributes connection) {
    SocketAddress address = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return address instanceof InetSocketAddress internet
        ? internet.getAddress().getHostAddress()
        : "";
  }
}
