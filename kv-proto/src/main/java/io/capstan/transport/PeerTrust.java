package io.capstan.transport;

import io.capstan.transport.CertificateChains.Usage;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSslCertificateException;
import java.net.Socket;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager that validates peers against the latest CAs and revocation lists, and names the
 * cause of each rejection. Thread-safe.
 */
final class PeerTrust extends X509ExtendedTrustManager {
  /**
   * A cause of rejection. It selects the TLS alert that tells the peer why: Netty's native engine
   * uses the X509_V_ERR code, and other engines use the reason.
   */
  private enum Cause {
    DATES(10, BasicReason.EXPIRED),
    UNKNOWN_CA(20, BasicReason.UNSPECIFIED),
    REVOKED(23, BasicReason.REVOKED),
    USAGE(26, BasicReason.UNSPECIFIED),
    OTHER(28, BasicReason.UNSPECIFIED);

    private final int code;
    private final BasicReason reason;

    Cause(int code, BasicReason reason) {
      this.code = code;
      this.reason = reason;
    }

    CertificateException rejection(String message) {
      return new OpenSslCertificateException(
          message, new CertPathValidatorException(message, null, null, -1, reason), code);
    }
  }

  private interface Validation {
    void run(X509ExtendedTrustManager validator) throws CertificateException;
  }

  private static final int CHAIN_MAX = 6;

  private final CertificateStore store;
  private final Optional<IdentityPatterns> nodes;

  /**
   * Accepts only {@code nodes} if present. Otherwise accepts any name, but verifies servers' hosts.
   */
  PeerTrust(CertificateStore store, Optional<IdentityPatterns> nodes) {
    this.store = store;
    this.nodes = nodes;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, Usage.CLIENT, null, pkix -> pkix.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, Usage.CLIENT, null, pkix -> pkix.checkClientTrusted(chain, authType, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, Usage.CLIENT, null, pkix -> pkix.checkClientTrusted(chain, authType, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("a server cannot be verified without its connection");
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    if (!(socket instanceof SSLSocket tls)) {
      throw new CertificateException("a server cannot be verified without its TLS socket");
    }
    tls.setSSLParameters(withHostCheck(tls.getSSLParameters()));
    check(chain, Usage.SERVER, null, pkix -> pkix.checkServerTrusted(chain, authType, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    engine.setSSLParameters(withHostCheck(engine.getSSLParameters()));
    String host = nodes.isEmpty() ? engine.getPeerHost() : null;
    check(chain, Usage.SERVER, host, pkix -> pkix.checkServerTrusted(chain, authType, engine));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return store.credentials().validator().getAcceptedIssuers();
  }

  private SSLParameters withHostCheck(SSLParameters parameters) {
    parameters.setEndpointIdentificationAlgorithm(nodes.isEmpty() ? "HTTPS" : "");
    return parameters;
  }

  private void check(
      X509Certificate[] chain, Usage usage, @Nullable String host, Validation validation)
      throws CertificateException {
    try {
      validation.run(store.credentials().validator());
    } catch (CertificateException e) {
      throw explain(List.of(chain), usage, host)
          .orElseGet(() -> Cause.OTHER.rejection(CertificateChains.invalid(chain[0], e)));
    }
    Optional<String> revoked = store.revocation(List.of(chain));
    if (revoked.isPresent()) {
      throw Cause.REVOKED.rejection(revoked.get());
    }
    CertificateNames names = CertificateNames.of(chain[0]);
    if (nodes.isPresent() && !nodes.get().match(names)) {
      throw Cause.OTHER.rejection(
          "the certificate is not a node's: it has %s, but tls-node-identity is %s"
              .formatted(names, nodes.get()));
    }
  }

  private Optional<CertificateException> explain(
      List<X509Certificate> chain, Usage usage, @Nullable String host) {
    X509Certificate leaf = chain.get(0);
    List<X509Certificate> authorities = store.credentials().authorities();
    // The limit bounds the signature checks that an unauthenticated peer can cause.
    List<X509Certificate> path =
        CertificateChains.path(leaf, chain.stream().limit(CHAIN_MAX).toList(), authorities);
    return CertificateChains.dateProblem(path)
        .map(Cause.DATES::rejection)
        .or(() ->
            CertificateChains.issuerProblem(path, authorities).map(Cause.UNKNOWN_CA::rejection))
        .or(() -> CertificateChains.usageProblem(leaf, usage).map(Cause.USAGE::rejection))
        .or(() -> hostProblem(CertificateNames.of(leaf), host).map(Cause.OTHER::rejection));
  }

  private static Optional<String> hostProblem(CertificateNames names, @Nullable String host) {
    return host == null || names.cover(host)
        ? Optional.empty()
        : Optional.of(
            "the certificate is not valid for the host name %s: it has %s".formatted(host, names)
                + "; connect to one of these, or reissue it");
  }
}
