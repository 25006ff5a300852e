package io.capstan.server.frontend.http;

import io.capstan.transport.PeerCertificates;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * The TLS configuration of a server.
 *
 * @param clientCertificates if present, clients are asked for an optional certificate, and this
 *     observer receives each connection and its chain after the handshake
 */
public record ServerTls(
    SSLContext context, Optional<BiConsumer<Channel, List<X509Certificate>>> clientCertificates) {
  /** Creates a configuration that asks for no client certificates. */
  public ServerTls(SSLContext context) {
    this(context, Optional.empty());
  }

  SslHandler newHandler(Channel channel, FairExecutor handshakes) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setWantClientAuth(clientCertificates.isPresent());
    SslHandler handler = new TlsHandler(engine, channel, HttpService.address(channel), handshakes);
    var unused =
        handler
            .handshakeFuture()
            .addListener(handshake -> {
              if (handshake.isSuccess() && clientCertificates.isPresent()) {
                clientCertificates.get().accept(channel, PeerCertificates.of(engine.getSession()));
              }
            });
    return handler;
  }
}
