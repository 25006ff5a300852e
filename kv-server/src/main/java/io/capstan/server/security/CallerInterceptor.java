package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.server.config.SecurityConfig;
import io.capstan.server.security.Caller.Proof;
import io.capstan.transport.CertificateNames;
import io.capstan.transport.Certificates;
import io.capstan.transport.PeerCertificates;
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
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC interceptor that authenticates callers and rejects unauthenticated ones. The peer
 * service accepts only nodes, and the health service is open to everyone. Immutable.
 */
public final class CallerInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final Access access;
  private final SecurityConfig config;

  public CallerInterceptor(Access access, SecurityConfig config) {
    this.access = access;
    this.config = config;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    String service = String.valueOf(call.getMethodDescriptor().getServiceName());
    if (service.equals(HealthGrpc.SERVICE_NAME)) {
      return next.startCall(call, headers);
    }
    boolean forNodes = service.equals(PeerGrpc.SERVICE_NAME);
    if (!config.users() && !forNodes) {
      return next.startCall(call, headers);
    }
    Caller caller = new Caller("", Proof.NONE, ByteString.EMPTY, address(call.getAttributes()));
    try {
      caller = caller(call.getAttributes(), headers, forNodes);
      if (forNodes && caller.proof() != Proof.NODE) {
        throw CapstanException.of(
            Failure.PERMISSION_DENIED, "only nodes may call this service; see tls-node-identity");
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

  private Caller caller(Attributes connection, Metadata headers, boolean forNodes) {
    String address = address(connection);
    String authorization = headers.get(AUTHORIZATION);
    if (authorization != null) {
      return access.holder(Tokens.ofHeader(authorization), address);
    }
    List<X509Certificate> chain =
        PeerCertificates.of(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    if (chain.isEmpty()) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED,
          "this cluster requires authentication; send a certificate or a token");
    }
    return holder(CertificateNames.of(chain.get(0)), address, forNodes);
  }

  /** Identifies a certificate. One that has both identities is a node only to the peer service. */
  private Caller holder(CertificateNames names, String address, boolean forNodes) {
    boolean administrator = config.administrators().match(names);
    if (config.nodes().match(names) && (forNodes || !administrator)) {
      return new Caller(Certificates.NODE, Proof.NODE, ByteString.EMPTY, address);
    }
    String name = names.common().orElse("");
    if (administrator) {
      String certificate = name.equals(Access.ADMIN) ? "" : names.toString();
      return new Caller(Access.ADMIN, Proof.CERTIFICATE, ByteString.EMPTY, address, certificate);
    }
    // Access grants permissions by name, so a reserved name must never pass as a user's.
    if (name.isEmpty() || name.equals(Access.ADMIN) || name.equals(Certificates.NODE)) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED,
          "the certificate has "
              + names
              + ", which matches no user, tls-admin-identity or tls-node-identity");
    }
    return new Caller(name, Proof.CERTIFICATE, ByteString.EMPTY, address);
  }

  private static String address(Attributes connection) {
    return address(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  static String address(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress internet
        ? internet.getAddress().getHostAddress()
        : "";
  }
}
