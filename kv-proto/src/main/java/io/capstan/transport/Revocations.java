package io.capstan.transport;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * The revocation lists (CRLs) in one file. A list stays in force after its next update is due, and
 * a CA needs no list, so an outage of the CA never locks out valid certificates. Immutable.
 */
public final class Revocations {
  static final Revocations NONE = new Revocations(List.of(), List.of());

  private final List<X509CRL> lists;
  private final List<X500Principal> unknownSigners;

  private Revocations(List<X509CRL> lists, List<X500Principal> unknownSigners) {
    this.lists = lists;
    this.unknownSigners = unknownSigners;
  }

  /**
   * Parses the lists, or throws {@link CertificateFileException}. A list of an unknown CA is kept,
   * because that CA may be an intermediate that only peers send.
   */
  static Revocations parse(Path path, ByteString contents, Credentials credentials) {
    var file = new CredentialFile(path, contents, KeyPassword.NONE);
    List<X509CRL> lists = file.revocationLists();
    List<X509Certificate> issuers =
        Stream.of(credentials.authorities(), credentials.presented(), file.anyCertificates())
            .flatMap(List::stream)
            .toList();
    return new Revocations(
        lists,
        lists.stream()
            .filter(list -> issuers.stream().noneMatch(issuer -> signed(issuer, list)))
            .map(X509CRL::getIssuerX500Principal)
            .toList());
  }

  private static boolean signed(X509Certificate issuer, X509CRL list) {
    try {
      list.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException anotherKey) {
      return false;
    }
  }

  /** Describes the first revoked certificate among the chain's leaf and the CAs that issued it. */
  Optional<String> problem(List<X509Certificate> chain, List<X509Certificate> authorities) {
    if (lists.isEmpty() || chain.isEmpty()) {
      return Optional.empty();
    }
    // A peer can omit an intermediate that is itself a trusted CA, or send unrelated ones.
    List<X509Certificate> known = Stream.concat(chain.stream(), authorities.stream()).toList();
    return known.stream()
        .filter(each -> isListed(each, lists) && isListed(each, listsFor(each, known)))
        .filter(each -> CertificateChains.withAllIssuers(chain.get(0), known).contains(each))
        .findFirst()
        .map(revoked ->
            "%s with serial number %X is revoked"
                .formatted(CertificateChains.name(revoked), revoked.getSerialNumber()));
  }

  /**
   * Returns the lists that the certificate's own issuer signed, because two CAs of the same name
   * may use the same serial numbers. If there are none, all lists apply: a CA that has changed its
   * key may revoke its earlier certificates with the new key.
   */
  private List<X509CRL> listsFor(X509Certificate certificate, List<X509Certificate> known) {
    List<X509CRL> own =
        known.stream()
            .filter(issuer -> CertificateChains.issued(issuer, certificate))
            .flatMap(issuer -> lists.stream().filter(list -> signed(issuer, list)))
            .filter(
                list -> list.getIssuerX500Principal().equals(certificate.getIssuerX500Principal()))
            .toList();
    return own.isEmpty() ? lists : own;
  }

  private static boolean isListed(X509Certificate certificate, List<X509CRL> lists) {
    return lists.stream().anyMatch(list -> list.isRevoked(certificate));
  }

  /** Returns the issuers of the lists whose signature no known certificate verifies. */
  public List<X500Principal> unknownSigners() {
    return unknownSigners;
  }

  /** Returns the earliest time by which a CA promised a newer list. */
  public Optional<Instant> nextUpdate() {
    return lists.stream()
        .filter(list -> list.getNextUpdate() != null)
        .map(list -> list.getNextUpdate().toInstant())
        .min(Comparator.naturalOrder());
  }
}
