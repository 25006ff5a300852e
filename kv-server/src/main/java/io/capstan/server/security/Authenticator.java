package io.capstan.server.security;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.config.SecurityConfig;
import io.capstan.server.security.Caller.Proof;
import io.capstan.transport.CertificateNames;
import io.capstan.transport.Certificates;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;

/**
 * Authentication by token or client certificate, shared by all ports. A token takes precedence over
 * a certificate. Every rejection is counted and audited. Thread-safe.
 */
public final class Authenticator {
  private final Access access;
  private final SecurityConfig config;

  // Weak keys are compared by identity, so an entry lasts as long as its TLS session's certificate.
  private final LoadingCache<X509Certificate, Subject> subjects =
      Caffeine.newBuilder().weakKeys().executor(Runnable::run).build(this::subjectOf);

  /**
   * A certificate's names and the identities that they match, which are too slow to find per call.
   */
  private record Subject(CertificateNames names, boolean node, boolean administrator) {}

  public Authenticator(Access access, SecurityConfig config) {
    this.access = access;
    this.config = config;
  }

  /** Returns whether clients must authenticate. If not, every caller is unrestricted. */
  public boolean required() {
    return config.users();
  }

  /**
   * Returns the sender of a request.
   *
   * @param authorization a token with or without the Bearer scheme, or empty
   * @param chain the certificates that the TLS handshake verified, or empty
   * @param action the action to record in the audit log if the caller is rejected
   * @throws CapstanException UNAUTHENTICATED if the credentials are absent or invalid
   */
  public Caller authenticate(
      String authorization, List<X509Certificate> chain, String address, String action) {
    return required()
        ? audited(address, action, () -> caller(authorization, chain, address, false))
        : Caller.ANYBODY;
  }

  /**
   * Works like {@link #authenticate}, but returns an unauthenticated caller, which {@link Access}
   * rejects, if the request has no credentials.
   */
  public Caller identify(
      String authorization, List<X509Certificate> chain, String address, String action) {
    return required() && authorization.isEmpty() && chain.isEmpty()
        ? unauthenticated(address)
        : authenticate(authorization, chain, address, action);
  }

  /** Returns the named user. Throws UNAUTHENTICATED unless the token is valid and that user's. */
  public Caller logIn(String name, String token, String address, String action) {
    return audited(
        address,
        action,
        () -> {
          Caller holder = access.holder(token, address);
          if (!holder.name().equals(name)) {
            throw CapstanException.of(
                Failure.UNAUTHENTICATED,
                "the token of user '%s' was sent with another name".formatted(holder.name()));
          }
          return holder;
        });
  }

  /** Returns the calling node. Rejects every other caller, even if users are disabled. */
  Caller authenticateNode(
      String authorization, List<X509Certificate> chain, String address, String action) {
    Caller caller = audited(address, action, () -> caller(authorization, chain, address, true));
    if (caller.proof() != Proof.NODE) {
      CapstanException refusal =
          CapstanException.of(
              Failure.PERMISSION_DENIED, "only nodes may call this service; see tls-node-identity");
      access.noteRefusal(caller, action, refusal);
      throw refusal;
    }
    return caller;
  }

  private Caller audited(String address, String action, Supplier<Caller> authentication) {
    try {
      return authentication.get();
    } catch (CapstanException refusal) {
      access.noteRefusal(unauthenticated(address), action, refusal);
      throw refusal;
    }
  }

  private static Caller unauthenticated(String address) {
    return new Caller("", Proof.NONE, ByteString.EMPTY, address);
  }

  private Caller caller(
      String authorization, List<X509Certificate> chain, String address, boolean forNodes) {
    if (!authorization.isEmpty()) {
      return access.holder(Tokens.ofHeader(authorization), address);
    }
    if (chain.isEmpty()) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED,
          "this cluster requires authentication; send a certificate or a token");
    }
    return holder(subjects.get(chain.get(0)), address, forNodes);
  }

  private Subject subjectOf(X509Certificate certificate) {
    CertificateNames names = CertificateNames.of(certificate);
    return new Subject(names, config.nodes().match(names), config.administrators().match(names));
  }

  /** Identifies a certificate. One that has both identities is a node only to the peer service. */
  private Caller holder(Subject subject, String address, boolean forNodes) {
    CertificateNames names = subject.names();
    if (subject.node() && (forNodes || !subject.administrator())) {
      return new Caller(Certificates.NODE, Proof.NODE, ByteString.EMPTY, address);
    }
    String name = names.common().orElse("");
    if (subject.administrator()) {
      String certificate = name.equals(Access.ADMIN) ? "" : names.toString();
      return new Caller(Access.ADMIN, Proof.CERTIFICATE, ByteString.EMPTY, address, certificate);
    }
    // Access grants permissions by name, so a reserved name must never pass as a user's.
    if (name.isEmpty() || name.equals(Access.ADMIN) || name.equals(Certificates.NODE)) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED,
          "the certificate has "
              + names
              + ", which matches no user, tls-admin-identity or tls-node-identity");
    }
    return new Caller(name, Proof.CERTIFICATE, ByteString.EMPTY, address);
  }
}
