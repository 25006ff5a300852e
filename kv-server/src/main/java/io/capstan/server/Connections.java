package io.capstan.server;

import io.capstan.server.config.SecurityConfig;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.replication.ratis.transport.RaftTransport;
import io.capstan.server.security.Access;
import io.capstan.server.security.AuditedTrust;
import io.capstan.server.security.CallerInterceptor;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.ServerFactory;
import io.capstan.transport.CertificateFileException;
import io.capstan.transport.Certificates;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.NettyChannels;
import io.capstan.transport.PlaintextChannels;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.TlsServerCredentials.ClientAuth;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A factory for a node's connections, of which all use TLS or none do. Thread-safe. */
final class Connections {
  private static final Logger LOG = LoggerFactory.getLogger(Connections.class);

  private final SecurityConfig config;
  private final Optional<Certificates> certificates;

  private Connections(SecurityConfig config, Optional<Certificates> certificates) {
    this.config = config;
    this.certificates = certificates;
  }

  /**
   * Loads the certificates if TLS is configured.
   *
   * @throws CertificateFileException if a certificate file is unusable
   */
  static Connections of(ServerConfig config) {
    return new Connections(config.security(), config.security().tls().map(Certificates::load));
  }

  ChannelFactory channels() {
    return certificates
        .<ChannelFactory>map(
            certs ->
                new NettyChannels(
                    1,
                    TlsChannelCredentials.newBuilder()
                        .keyManager(identity(certs))
                        .trustManager(certs.nodes())
                        .build()))
        .orElseGet(() -> new PlaintextChannels(1));
  }

  ServerFactory servers(int threads, Access access) {
    if (certificates.isEmpty()) {
      return NettyServers.plaintext(threads, List.of());
    }
    Certificates certs = certificates.get();
    return new NettyServers(
        TlsServerCredentials.newBuilder()
            .keyManager(identity(certs))
            .trustManager(new AuditedTrust(certs.hosts()))
            .clientAuth(ClientAuth.OPTIONAL)
            .build(),
        threads,
        List.of(new CallerInterceptor(access, config.users())));
  }

  RaftTransport raft() {
    return certificates
        .map(certs -> RaftTransport.secured(identity(certs), new AuditedTrust(certs.nodes())))
        .orElseGet(RaftTransport::plaintext);
  }

  /** Returns the TLS context of the admin port, or empty for plain HTTP. */
  Optional<SSLContext> https() {
    return certificates.map(
        certs -> {
          try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                new KeyManager[] {identity(certs)}, new TrustManager[] {certs.hosts()}, null);
            return context;
          } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot initialize TLS in this JVM", e);
          }
        });
  }

  void refresh() {
    try {
      if (certificates.isPresent() && certificates.get().refresh()) {
        LOG.info("Reloaded the TLS certificates");
      }
    } catch (CertificateFileException e) {
      LOG.warn("Cannot reload the TLS certificates; keeping the previous ones: {}", e.getMessage());
    }
  }

  private static X509ExtendedKeyManager identity(Certificates certs) {
    return certs.identity().orElseThrow();
  }
}
