package io.capstan.server.replication.ratis;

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
 * How the nodes' Raft connections are secured.
 *
 * <p>Implementations set Ratis's TLS objects in {@link Parameters}: its string properties for TLS
 * have no effect.
 */
@FunctionalInterface
public interface RaftTransport {
  /** The parameter with the addresses of voters, for {@link CommitRpc}. */
  String ADDRESSES = "capstan.voter-addresses";

  void customise(Parameters parameters);

  /** Returns the interceptor that calls from peers pass through, given the node's own. */
  default ServerInterceptor around(ServerInterceptor own) {
    return own;
  }

  /** The parameter with the server's TLS context, for {@link PeersOnly}. */
  String SERVER_TLS = "capstan.server-tls";

  /** TLS in both directions: only nodes connect, and only to nodes. */
  static RaftTransport secured(X509ExtendedKeyManager identity, X509ExtendedTrustManager nodes) {
    SslContext server;
    try {
      // A connection without a certificate is refused by its first call, which can be told of.
      server =
          GrpcSslContexts.configure(SslContextBuilder.forServer(identity))
              .trustManager(nodes)
              .clientAuth(ClientAuth.OPTIONAL)
              .build();
    } catch (SSLException e) {
      throw new IllegalStateException("this Java has no TLS", e);
    }
    return parameters -> {
      GrpcConfigKeys.TLS.setConf(parameters, new GrpcTlsConfig(identity, nodes, true));
      parameters.put(SERVER_TLS, server, SslContext.class);
    };
  }

  /** The same, with voters where this book has them. */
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

  /** Plain TCP: only for networks where everybody is trusted. */
  static RaftTransport plaintext() {
    return parameters -> {};
  }
}
