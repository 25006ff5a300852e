package io.capstan.transport;

import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The reloadable certificates of a process, for inbound and outbound TLS. New connections use the
 * most recently loaded files. Thread-safe.
 */
public final class Certificates {
  /** The default common name of a node's certificate. */
  public static final String NODE = "node";

  private final CertificateStore store;

  private Certificates(CertificateStore store) {
    this.store = store;
  }

  /**
   * Loads the certificate files.
   *
   * @throws CertificateFileException if a file cannot be used
   */
  public static Certificates load(TlsFiles files) {
    return new Certificates(new CertificateStore(files));
  }

  /**
   * Reloads the certificate files.
   *
   * @return true if their contents have changed and are now in use
   * @throws CertificateFileException if a file cannot be used; the previous certificates remain in
   *     use
   */
  public boolean refresh() {
    boolean changed = false;
    try {
      changed = store.reloadCredentials(renewed -> {});
    } finally {
      changed |= store.reloadRevocations();
    }
    return changed;
  }

  /** Returns the key manager for this process's own certificate, if it has one. */
  public Optional<X509ExtendedKeyManager> identity() {
    return store.identity();
  }

  /** Returns a trust manager that verifies server host names and accepts any user certificate. */
  public X509ExtendedTrustManager hosts() {
    return store.hosts();
  }

  /** Returns a trust manager that accepts only node certificates and ignores host names. */
  public X509ExtendedTrustManager nodes() {
    return store.nodes(IdentityPatterns.NODE);
  }
}
