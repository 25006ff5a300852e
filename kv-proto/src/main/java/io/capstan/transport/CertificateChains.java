package io.capstan.transport;

import io.capstan.runtime.Clocks;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;

/**
 * Ordering of certificate chains, and explanations of their defects. Whether a peer is trusted is
 * decided by the JDK's PKIX validator, not here.
 */
public final class CertificateChains {
  /** A role in a TLS handshake, and the extended key usage that permits it. */
  public enum Usage {
    SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
    CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

    private final String label;
    private final String oid;

    Usage(String label, String oid) {
      this.label = label;
      this.oid = oid;
    }
  }

  private static final String ANY_USAGE = "2.5.29.37.0";

  /** Orders currently valid certificates last, and then by expiry. */
  static final Comparator<X509Certificate> BY_VALIDITY =
      Comparator.comparing(CertificateChains::isCurrent).thenComparing(CertificateChains::expiry);

  private CertificateChains() {}

  /** Returns the leaf and its issuers in order, as far as they are among the given certificates. */
  static List<X509Certificate> path(
      X509Certificate leaf,
      List<X509Certificate> intermediates,
      List<X509Certificate> authorities) {
    List<X509Certificate> path = new ArrayList<>();
    Optional<X509Certificate> next = Optional.of(leaf);
    while (next.isPresent() && !path.contains(next.get())) {
      X509Certificate last = next.get();
      path.add(last);
      next =
          issuer(last, authorities)
              .or(() ->
                  authorities.contains(last) ? Optional.empty() : issuer(last, intermediates));
    }
    return List.copyOf(path);
  }

  /** Returns the leaf and its issuers on every path, since a validator may choose any of them. */
  static List<X509Certificate> withAllIssuers(
      X509Certificate leaf, List<X509Certificate> candidates) {
    List<X509Certificate> found = new ArrayList<>(List.of(leaf));
    for (int i = 0; i < found.size(); i++) {
      for (X509Certificate candidate : candidates) {
        if (!found.contains(candidate) && issued(candidate, found.get(i))) {
          found.add(candidate);
        }
      }
    }
    return found;
  }

  private static Optional<X509Certificate> issuer(
      X509Certificate certificate, List<X509Certificate> candidates) {
    return candidates.stream().filter(each -> issued(each, certificate)).max(BY_VALIDITY);
  }

  static boolean issued(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException anotherKey) {
      return false;
    }
  }

  public static Instant expiry(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  static boolean isCurrent(X509Certificate certificate) {
    return dateProblem(certificate).isEmpty();
  }

  /** Checks the dates against the system clock, which is the one that the JDK's validator uses. */
  static Optional<String> dateProblem(X509Certificate certificate) {
    Instant now = Clocks.system().instant();
    Instant start = certificate.getNotBefore().toInstant();
    if (now.isBefore(start)) {
      return Optional.of(
          "%s is not valid until %s; check the clock".formatted(name(certificate), start));
    }
    return now.isAfter(expiry(certificate))
        ? Optional.of(
            "%s expired at %s; renew it".formatted(name(certificate), expiry(certificate)))
        : Optional.empty();
  }

  static Optional<String> dateProblem(List<X509Certificate> path) {
    return path.stream().flatMap(each -> dateProblem(each).stream()).findFirst();
  }

  static Optional<String> issuerProblem(
      List<X509Certificate> path, List<X509Certificate> authorities) {
    X509Certificate last = path.get(path.size() - 1);
    if (authorities.contains(last)) {
      return Optional.empty();
    }
    X500Principal issuer = last.getIssuerX500Principal();
    String advice =
        authorities.stream().map(X509Certificate::getSubjectX500Principal).anyMatch(issuer::equals)
            ? "the trusted CA of that name has a different key, so check the CA file"
            : "add any missing intermediate certificate to the certificate file, or the CA to the"
                + " CA file";
    return Optional.of(
        "%s is from an unknown CA, '%s'; %s".formatted(name(path.get(0)), issuer, advice));
  }

  /** Returns the reason why the certificate's key usages do not permit the role, if any. */
  public static Optional<String> usageProblem(X509Certificate certificate, Usage usage) {
    try {
      List<String> extended = certificate.getExtendedKeyUsage();
      if (extended != null && !extended.contains(usage.oid) && !extended.contains(ANY_USAGE)) {
        return Optional.of(name(certificate) + " lacks the extended key usage " + usage.label);
      }
    } catch (CertificateParsingException e) {
      return Optional.of(name(certificate) + " has a malformed extended key usage");
    }
    boolean[] basic = certificate.getKeyUsage();
    return basic == null || basic[0]
        ? Optional.empty()
        : Optional.of(name(certificate) + " lacks the key usage digitalSignature");
  }

  /** Describes a defect in the validator's own words. */
  static String invalid(X509Certificate certificate, CertificateException failure) {
    Throwable reason = Objects.requireNonNullElse(failure.getCause(), failure);
    return name(certificate) + " is invalid: " + reason.getMessage();
  }

  /** Returns a phrase for messages, such as "the certificate 'CN=node'". */
  public static String name(X509Certificate certificate) {
    CertificateNames names = CertificateNames.of(certificate);
    boolean hasOnlyAlternativeNames =
        names.common().isEmpty() && !(names.dns().isEmpty() && names.uris().isEmpty());
    return "the certificate '%s'"
        .formatted(hasOnlyAlternativeNames ? names : certificate.getSubjectX500Principal());
  }
}
