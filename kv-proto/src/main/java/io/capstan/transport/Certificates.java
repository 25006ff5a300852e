package io.capstan.transport;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The reloadable certificates of a process, for inbound and outbound TLS. New connections use the
 * most recently loaded files. Thread-safe.
 */
public final class Certificates {
  /** The common name in a node's certificate. Any other name identifies a user. */
  public static final String NODE = "node";

  private final TlsFiles files;
  private final AdvancedTlsX509KeyManager identity = new AdvancedTlsX509KeyManager();
  private final AdvancedTlsX509TrustManager hosts;
  private final AdvancedTlsX509TrustManager nodes;
  private PemFiles.Contents contents;

  private Certificates(TlsFiles files, PemFiles.Contents contents) throws CertificateException {
    this.files = files;
    this.contents = contents;
    this.hosts =
        AdvancedTlsX509TrustManager.newBuilder()
            .setVerification(Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION)
            .build();
    this.nodes =
        AdvancedTlsX509TrustManager.newBuilder()
            .setVerification(Verification.CERTIFICATE_ONLY_VERIFICATION)
            .setSslSocketAndEnginePeerVerifier(new NodesOnly())
            .build();
  }

  /**
   * Loads the certificate files.
   *
   * @throws CertificateFileException if a file cannot be used
   */
  public static Certificates load(TlsFiles files) {
    try {
      Certificates loaded = new Certificates(files, PemFiles.Contents.of(files));
      loaded.use(loaded.contents);
      return loaded;
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateFileException(files.authorities(), "it cannot be used", e);
    }
  }

  /**
   * Reloads the certificate files.
   *
   * @return true if their contents have changed and are now in use
   * @throws CertificateFileException if a file cannot be used; the previous certificates remain in
   *     use
   */
  public synchronized boolean refresh() {
    PemFiles.Contents latest = PemFiles.Contents.of(files);
    if (latest.equals(contents)) {
      return false;
    }
    try {
      use(latest);
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateFileException(files.authorities(), "it cannot be used", e);
    }
    contents = latest;
    return true;
  }

  private void use(PemFiles.Contents latest) throws GeneralSecurityException, IOException {
    X509Certificate[] authorities = PemFiles.authorities(files.authorities(), latest.authorities());
    if (files.identity().isPresent()) {
      TlsFiles.Identity own = files.identity().get();
      X509Certificate[] chain = PemFiles.certificates(own.certificate(), latest.certificate());
      PrivateKey key = PemFiles.key(own.key(), latest.key());
      PemFiles.checkIdentity(own, chain[0], key);
      identity.updateIdentityCredentials(chain, key);
    }
    hosts.updateTrustCredentials(authorities);
    nodes.updateTrustCredentials(authorities);
  }

  /** Returns the key manager for this process's own certificate, if it has one. */
  public Optional<X509ExtendedKeyManager> identity() {
    return files.identity().map(present -> identity);
  }

  /** Returns a trust manager that verifies server host names and accepts any user certificate. */
  public X509ExtendedTrustManager hosts() {
    return hosts;
  }

  /** Returns a trust manager that accepts only node certificates and ignores host names. */
  public X509ExtendedTrustManager nodes() {
    return nodes;
  }

  private static final class NodesOnly implements SslSocketAndEnginePeerVerifier {
    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      check(chain);
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      check(chain);
    }

    private static void check(X509Certificate[] chain) throws CertificateException {
      String name = CommonNames.of(chain[0]).orElse("");
      if (!name.equals(NODE)) {
        throw new CertificateException(
            "the certificate is %s, not a node's (common name %s)"
                .formatted(chain[0].getSubjectX500Principal(), NODE));
      }
    }
  }
}
