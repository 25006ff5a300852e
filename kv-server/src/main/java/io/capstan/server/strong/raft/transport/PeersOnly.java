package io.capstan.server.strong.raft.transport;

import io.capstan.server.observability.logging.Audit;
import io.capstan.transport.PeerCertificates;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.InetSocketAddress;

/**
 * An interceptor that admits only nodes to the Raft port.
 *
 * @param tls whether callers need a certificate, which the handshake has verified to be a node's
 */
record PeersOnly(boolean tls) implements ServerInterceptor {
  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    if (!tls || hasCertificate(call)) {
      return next.startCall(call, headers);
    }
    String reason = "only nodes may call this port";
    Audit.refused(
        "an unauthenticated caller",
        address(call),
        call.getMethodDescriptor().getFullMethodName(),
        reason);
    call.close(Status.PERMISSION_DENIED.withDescription(reason), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static String address(ServerCall<?, ?> call) {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
            instanceof InetSocketAddress remote
        ? remote.getAddress().getHostAddress()
        : "";
  }

  private static boolean hasCertificate(ServerCall<?, ?> call) {
    return !PeerCertificates.of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
        .isEmpty();
  }
}
