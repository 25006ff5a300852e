package io.capstan.server.replication.ratis.transport;

import io.capstan.server.logging.Audit;
import io.capstan.transport.PeerCertificates;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.Optional;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;

/**
 * An interceptor that blocks Ratis's client and admin services on the Raft port, leaving only the
 * peer service.
 *
 * <p>Those services would let anyone who can reach the port append entries and change the voters.
 * Capstan needs neither, because it calls the server in process.
 */
public final class PeersOnly implements GrpcServices.Customizer, ServerInterceptor {
  private final Optional<SslContext> tls;
  private final ServerInterceptor peers;

  /**
   * Creates the interceptor for one server.
   *
   * @param tls the TLS context; if present, peers must present a certificate
   * @param peers the interceptor for accepted peer calls
   */
  public PeersOnly(Optional<SslContext> tls, ServerInterceptor peers) {
    this.tls = tls;
    this.peers = peers;
  }

  @Override
  public NettyServerBuilder customize(
      NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
    tls.ifPresent(builder::sslContext);
    return builder.intercept(this);
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    String service = call.getMethodDescriptor().getServiceName();
    boolean served = RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(service);
    if (served && (tls.isEmpty() || hasCertificate(call))) {
      return peers.interceptCall(call, headers, next);
    }
    String reason = served ? "only nodes may call this port" : service + " is not served";
    Audit.refused(
        "an unauthenticated caller",
        address(call),
        call.getMethodDescriptor().getFullMethodName(),
        reason);
    call.close(Status.PERMISSION_DENIED.withDescription(reason), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  static String address(ServerCall<?, ?> call) {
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
