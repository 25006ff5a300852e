package io.capstan.server.node;

import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.SecurityConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.frontend.etcd.PortTls;
import io.capstan.server.frontend.etcd.SharedPort;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.security.Access;
import io.capstan.server.security.AuditedTrust;
import io.capstan.server.security.Authenticator;
import io.capstan.server.security.CallerInterceptor;
import io.capstan.server.security.InboundHandshakes;
import io.capstan.server.security.NodeCertificates;
import io.capstan.server.security.RevocableConnections;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.ServerFactory;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.NettyChannels;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.ServerStreamTracer;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.TlsServerCredentials.ClientAuth;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;

/** A factory for a node's connections, of which all use TLS or none do. Thread-safe. */
final class Connections {
  private final SecurityConfig config;
  private final Optional<Tls> tls;
  private final List<ClientInterceptor> outbound;
  private final GrpcMemory memory = GrpcMemory.ofThisProcess();

  private record Tls(NodeCertificates certificates, RevocableConnections open) {
    X509ExtendedKeyManager identity() {
      return certificates.store().identity().orElseThrow();
    }

    ChannelCredentials outbound(SecurityConfig config) {
      return TlsChannelCredentials.newBuilder()
          .keyManager(identity())
          .trustManager(nodes(config))
          .build();
    }

    /** A caller without a certificate is judged at its first call, where a refusal is audited. */
    ServerCredentials inbound(AuditedTrust callers) {
      return TlsServerCredentials.newBuilder()
          .keyManager(identity())
          .trustManager(callers)
          .clientAuth(ClientAuth.OPTIONAL)
          .build();
    }

    AuditedTrust hosts() {
      return new AuditedTrust(certificates.store().hosts(), open);
    }

    AuditedTrust nodes(SecurityConfig config) {
      return new AuditedTrust(certificates.store().nodes(config.nodes()), open);
    }
  }

  private Connections(SecurityConfig config, Optional<Tls> tls, List<ClientInterceptor> outbound) {
    this.config = config;
    this.tls = tls;
    this.outbound = outbound;
  }

  /**
   * Loads and validates the certificates if TLS is configured. Writes no file and opens no port.
   *
   * @throws io.capstan.transport.CertificateFileException if a certificate file is unusable
   */
  static Connections of(ServerConfig config, List<ClientInterceptor> outbound) {
    SecurityConfig security = config.security();
    if (security.tls().isEmpty()) {
      return new Connections(security, Optional.empty(), outbound);
    }
    disableOutboundResumption();
    boolean hasData = Files.exists(config.node().directory().resolve("IDENTITY"));
    // TLS validates dates by the system clock, even if a test skews the node's clock.
    var certificates = new NodeCertificates(config, hasData, Clocks.system());
    return new Connections(
        security,
        Optional.of(new Tls(certificates, new RevocableConnections(certificates.store()))),
        outbound);
  }

  /** Keeps Netty from resuming a session, which would skip the revocation check of the peer. */
  private static void disableOutboundResumption() {
    System.setProperty(
        "io.grpc.netty.shaded.io.netty.handler.ssl.openssl.sessionCacheClient", "false");
  }

  ChannelFactory channels() {
    int loops = ThreadCounts.ofThisMachine().peerLoops();
    if (tls.isEmpty()) {
      return new NettyChannels(loops, InsecureChannelCredentials.create(), outbound);
    }
    return new NettyChannels(loops, tls.get().outbound(config), outbound);
  }

  ServerFactory servers(int threads, Access access, ServerStreamTracer.Factory tracer) {
    var handshakes = new InboundHandshakes(tls.map(Tls::open), Ticker.system());
    if (tls.isEmpty()) {
      return new NettyServers(
          InsecureServerCredentials.create(),
          threads,
          List.of(),
          List.of(tracer),
          handshakes,
          memory);
    }
    return new NettyServers(
        tls.get().inbound(tls.get().hosts()),
        threads,
        List.of(new CallerInterceptor(new Authenticator(access, config))),
        List.of(tracer),
        handshakes,
        memory);
  }

  SharedPort etcdPort() {
    return new SharedPort(
        ThreadCounts.ofThisMachine().gatewayLoops(),
        tls.map(own -> new PortTls(own.identity(), own.hosts())),
        new InboundHandshakes(tls.map(Tls::open), Ticker.system()),
        memory);
  }

  RaftTransport raft() {
    if (tls.isEmpty()) {
      return RaftTransport.plaintext().withOutboundCalls(outbound);
    }
    Tls own = tls.get();
    return RaftTransport.of(
            own.inbound(own.nodes(config)),
            own.outbound(config),
            new InboundHandshakes(Optional.of(own.open()), Ticker.system()))
        .withOutboundCalls(outbound);
  }

  /** Returns the TLS context of the admin port, or empty for plain HTTP. */
  Optional<SSLContext> https() {
    return tls.map(Connections::context);
  }

  /**
   * Returns the callback for a connection that has completed its handshake. The connection is
   * closed as soon as a certificate in the client's chain is revoked.
   */
  BiConsumer<Channel, List<X509Certificate>> revocation() {
    return (channel, chain) -> tls.ifPresent(own -> own.open().accepted(channel, chain));
  }

  private static SSLContext context(Tls tls) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {tls.identity()}, new TrustManager[] {tls.hosts()}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot initialize TLS in this JVM", e);
    }
  }

  Optional<NodeCertificates> certificates() {
    return tls.map(Tls::certificates);
  }

  /** Returns the certificate problems that do not prevent startup. {@link #refresh} logs them. */
  List<String> warnings() {
    return certificates().map(NodeCertificates::warnings).orElse(List.of());
  }

  void watch(Metrics metrics) {
    metrics.watch(
        Metric.TLS_REMAINING,
        () ->
            certificates()
                .map(own -> (double) own.remaining().toSeconds())
                .orElse(Double.POSITIVE_INFINITY));
    metrics.watch(
        Metric.TLS_RELOAD_REJECTED,
        () -> certificates().filter(NodeCertificates::reloadRejected).isPresent() ? 1 : 0);
  }

  /** Reloads the files that have changed, and disconnects revoked peers. */
  synchronized void refresh() {
    if (tls.isPresent() && tls.get().certificates().refresh()) {
      tls.get().open().closeRevoked();
    }
  }
}
