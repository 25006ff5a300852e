package io.capstan.server.security;

import io.capstan.server.observability.logging.Audit;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that writes rejected client certificates to the audit log. The TLS handshake
 * fails in that case, so no other component sees the caller. It also registers outbound connections
 * for revocation.
 *
 * <p>Thread safety: the same as the delegate's.
 */
public final class AuditedTrust extends X509ExtendedTrustManager {
  private final X509ExtendedTrustManager trust;
  private final RevocableConnections open;

  public AuditedTrust(X509ExtendedTrustManager trust, RevocableConnections open) {
    this.open = open;
    this.trust = trust;
  }

  private interface Check {
    void run() throws CertificateException;
  }

  private static void audited(X509Certificate[] chain, Check check) throws CertificateException {
    try {
      check.run();
    } catch (CertificateException e) {
      Audit.refused(
          "certificate " + chain[0].getSubjectX500Principal(),
          "",
          "connect",
          String.valueOf(e.getMessage()));
      throw e;
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    audited(chain, () -> trust.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    audited(chain, () -> trust.checkClientTrusted(chain, authType, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    audited(chain, () -> trust.checkClientTrusted(chain, authType, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    trust.checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    trust.checkServerTrusted(chain, authType, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    // Register first, so that a concurrent revocation cannot miss the connection.
    open.connecting(engine, List.of(chain));
    trust.checkServerTrusted(chain, authType, engine);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return trust.getAcceptedIssuers();
  }
}
