package io.capstan.transport;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Access to the certificates that the peer of a TLS session presented. */
public final class PeerCertificates {
  private PeerCertificates() {}

  /** Returns the peer's chain, which is empty without TLS or without a certificate. */
  public static List<X509Certificate> of(@Nullable SSLSession session) {
    try {
      return session == null
          ? List.of()
          : Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return List.of();
    }
  }
}
