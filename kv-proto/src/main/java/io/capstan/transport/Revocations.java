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

/**
 * The revocation lists (CRLs) in one file. A list stays in force after its next update is due, and
 * a CA needs no list, so an outage of the CA never locks out valid certificates. Immutable.
 */
public final class Revocations {
  static final Revocations NONE = new Revocations(List.of());

  private final List<X509CRL> lists;

  private Revocations(List<X509CRL> lists) {
    this.lists = lists;
  }

  /** Parses the lists and verifies their signatures, or throws {@link CertificateFileException}. */
  static Revocations parse(Path path, ByteString contents, Credentials credentials) {
    var file = new CredentialFile(path, contents, KeyPassword.NONE);
    List<X509CRL> lists = file.revocationLists();
    List<X509Certificate> issuers =
        Stream.of(credentials.authorities(), credentials.path(), file.anyCertificates())
            .flatMap(List::stream)
            .toList();
    for (X509CRL list : lists) {
      if (issuers.stream().noneMatch(issuer -> signed(issuer, list))) {
        throw new CertificateFileException(
            path,
            "the revocation list of '"
                + list.getIssuerX500Principal()
                + "' is not signed by a known CA; check the list, or add the missing intermediate"
                + " certificate to tls-cert or to this file");
      }
    }
    return new Revocations(lists);
  }

  private static boolean signed(X509Certificate issuer, X509CRL list) {
    try {
      list.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException anotherKey) {
      return false;
    }
  }

  /** Describes the first revoked certificate in the chain or among the CAs that issued it. */
  Optional<String> problem(List<X509Certificate> chain, List<X509Certificate> authorities) {
    if (lists.isEmpty() || chain.isEmpty()) {
      return Optional.empty();
    }
    // A peer can omit an intermediate that is itself a trusted CA.
    Stream<X509Certificate> omitted =
        authorities.stream()
            .filter(this::isRevoked)
            .filter(
                authority ->
                    chain.stream()
                        .anyMatch(
                            each ->
                                CertificateChains.path(each, List.of(), authorities)
                                    .contains(authority)));
    return Stream.concat(chain.stream().filter(this::isRevoked), omitted)
        .findFirst()
        .map(
            revoked ->
                "%s with serial number %X is revoked"
                    .formatted(CertificateChains.name(revoked), revoked.getSerialNumber()));
  }

  private boolean isRevoked(X509Certificate certificate) {
    return lists.stream().anyMatch(list -> list.isRevoked(certificate));
  }

  /** Returns the earliest time by which a CA promised a newer list. */
  public Optional<Instant> nextUpdate() {
    return lists.stream()
        .filter(list -> list.getNextUpdate() != null)
        .map(list -> list.getNextUpdate().toInstant())
        .min(Comparator.naturalOrder());
  }
}
