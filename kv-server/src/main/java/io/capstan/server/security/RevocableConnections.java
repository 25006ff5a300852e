package io.capstan.server.security;

import io.capstan.server.observability.logging.Audit;
import io.capstan.transport.CertificateStore;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLEngine;

/**
 * A registry of open TLS connections that ends those whose peer's certificate is revoked.
 * Thread-safe.
 */
public final class RevocableConnections {
  private final CertificateStore store;
  private final Map<Channel, List<X509Certificate>> inbound = new ConcurrentHashMap<>();

  /** Only the TLS engines of outbound connections are visible, and not when they close. */
  private final Map<SSLEngine, List<X509Certificate>> outbound = new WeakHashMap<>();

  public RevocableConnections(CertificateStore store) {
    this.store = store;
  }

  /** Registers and checks a connection. A resumed session has bypassed the trust manager. */
  public void accepted(Channel channel, List<X509Certificate> peer) {
    inbound.put(channel, peer);
    var unused = channel.closeFuture().addListener(closed -> inbound.remove(channel));
    closeIfRevoked(channel, peer);
  }

  synchronized void connecting(SSLEngine engine, List<X509Certificate> peer) {
    outbound.put(engine, peer);
  }

  /** Checks all connections against the current revocation lists. */
  public void closeRevoked() {
    inbound.forEach(this::closeIfRevoked);
    // The engine sends nothing more, and its next write closes the connection.
    revokedOutbound().forEach(SSLEngine::closeOutbound);
  }

  private synchronized List<SSLEngine> revokedOutbound() {
    List<SSLEngine> revoked = new ArrayList<>();
    outbound.forEach(
        (engine, peer) -> store.revocation(peer).ifPresent(reason -> revoked.add(engine)));
    return revoked;
  }

  private void closeIfRevoked(Channel channel, List<X509Certificate> peer) {
    Optional<String> reason = store.revocation(peer);
    ChannelHandlerContext socket = channel.pipeline().firstContext();
    if (reason.isPresent() && socket != null) {
      Audit.refused(
          "certificate " + peer.get(0).getSubjectX500Principal(),
          CallerInterceptor.address(channel.remoteAddress()),
          "stay connected",
          reason.get());
      // Bypass the HTTP/2 handler, which would wait for the open streams to end.
      var unused = socket.close();
    }
  }
}
