package io.capstan.server.frontend.etcd;

import io.capstan.transport.PeerCertificates;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The TLS layer of the etcd port. TLS ends before gRPC sees a connection, so this filter adds the
 * client's certificates to the connection's attributes. Thread-safe.
 */
public final class PortTls extends ServerTransportFilter {
  /** The client's verified certificate chain. The attribute is absent without TLS. */
  public static final Attributes.Key<List<X509Certificate>> CLIENT_CHAIN =
      Attributes.Key.create("client-chain");

  /**
   * HTTP/1.1 is preferred because HTTP/2 carries only gRPC here. General HTTP clients such as curl
   * offer both protocols, whereas gRPC clients offer only HTTP/2.
   */
  private static final ApplicationProtocolConfig ALPN =
      new ApplicationProtocolConfig(
          ApplicationProtocolConfig.Protocol.ALPN,
          ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
          ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
          "http/1.1",
          "h2");

  private record Endpoints(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  private final SslContext context;
  private final Map<Endpoints, SSLEngine> engines = new ConcurrentHashMap<>();

  /** Creates the layer. The managers are consulted for each handshake, so they may reload. */
  public PortTls(KeyManager identity, TrustManager clients) {
    try {
      context =
          GrpcSslContexts.configure(SslContextBuilder.forServer(identity))
              .trustManager(clients)
              .clientAuth(ClientAuth.OPTIONAL)
              .applicationProtocolConfig(ALPN)
              .build();
    } catch (SSLException e) {
      throw new IllegalStateException("cannot initialize TLS for the etcd port", e);
    }
  }

  void secure(Channel connection) {
    SslHandler handler = context.newHandler(connection.alloc());
    var endpoints = new Endpoints(connection.localAddress(), connection.remoteAddress());
    engines.put(endpoints, handler.engine());
    var unused =
        connection.closeFuture().addListener(closed -> engines.remove(endpoints, handler.engine()));
    connection.pipeline().addLast(handler);
  }

  @Override
  public Attributes transportReady(Attributes connection) {
    SSLEngine engine =
        engines.get(
            new Endpoints(
                connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
    return engine == null
        ? connection
        : connection.toBuilder()
            .set(CLIENT_CHAIN, PeerCertificates.of(engine.getSession()))
            .build();
  }
}
