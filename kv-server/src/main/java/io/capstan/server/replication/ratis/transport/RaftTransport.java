package io.capstan.server.replication.ratis.transport;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;

/**
 * The security configuration of Raft connections between nodes.
 *
 * <p>Implementations set Ratis's TLS objects in {@link Parameters}, because its string properties
 * for TLS have no effect.
 */
@FunctionalInterface
public interface RaftTransport {
  /** The parameter key of the voter addresses, read by {@code CommitRpc}. */
  String ADDRESSES = "capstan.voter-addresses";

  void customise(Parameters parameters);

  /** Returns the interceptor that calls from peers pass through, given the node's own. */
  default ServerInterceptor around(ServerInterceptor own) {
    return own;
  }

  /** The parameter key of the server's TLS context, read by {@link PeersOnly}. */
  String SERVER_TLS = "capstan.server-tls";

  /** Returns a transport with mutual TLS, in which both ends must be nodes. */
  static RaftTransport secured(X509ExtendedKeyManager identity, X509ExtendedTrustManager nodes) {
    SslContext server;
    try {
      // Reject a client without a certificate at its first call instead, where it is audited.
      server =
          GrpcSslContexts.configure(SslContextBuilder.forServer(identity))
              .trustManager(nodes)
              .clientAuth(ClientAuth.OPTIONAL)
              .build();
    } catch (SSLException e) {
      throw new IllegalStateException("this Java runtime does not support TLS", e);
    }
    return parameters -> {
      GrpcConfigKeys.TLS.setConf(parameters, new GrpcTlsConfig(identity, nodes, true));
      parameters.put(SERVER_TLS, server, SslContext.class);
    };
  }

  /** Returns a copy of this transport that resolves voter addresses through the address book. */
  default RaftTransport to(VoterAddresses book) {
    RaftTransport secured = this;
    return new RaftTransport() {
      @Override
      public void customise(Parameters parameters) {
        secured.customise(parameters);
        parameters.put(ADDRESSES, book, VoterAddresses.class);
      }

      @Override
      public ServerInterceptor around(ServerInterceptor own) {
        return secured.around(own);
      }
    };
  }

  /**
   * Returns a copy of this transport that rejects the messages of revoked peers.
   *
   * @param revocation describes the revocation of a chain, or returns empty if there is none
   */
  default RaftTransport rejecting(Function<List<X509Certificate>, Optional<String>> revocation) {
    RaftTransport secured = this;
    return new RaftTransport() {
      @Override
      public void customise(Parameters parameters) {
        secured.customise(parameters);
      }

      @Override
      public ServerInterceptor around(ServerInterceptor own) {
        return new RevokedPeers(revocation, secured.around(own));
      }
    };
  }

  /** Returns a plaintext transport, for trusted networks only. */
  static RaftTransport plaintext() {
    return parameters -> {};
  }
}
