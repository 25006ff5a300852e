package io.capstan.transport;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The locations of a process's TLS files. Their formats (PEM, DER, PKCS #7 or PKCS #12) are
 * detected from their contents.
 *
 * @param authorities the certificates of the trusted certificate authorities (CAs)
 * @param identity this process's own certificate and key, or empty if it has none
 * @param password a file whose first line is the password of an encrypted key or a key store
 * @param revocations a file with certificate revocation lists (CRLs)
 */
public record TlsFiles(
    Path authorities,
    Optional<Identity> identity,
    Optional<Path> password,
    Optional<Path> revocations) {
  /** Creates locations without a password file or revocation lists. */
  public TlsFiles(Path authorities, Optional<Identity> identity) {
    this(authorities, identity, Optional.empty(), Optional.empty());
  }

  /**
   * A certificate and its private key, which may be in the same file.
   *
   * @param certificate this process's certificate and its intermediate CAs, in any order
   * @param key the RSA or ECDSA private key. Formats other than unencrypted PKCS #8 and PKCS #12
   *     need {@code org.bouncycastle:bcprov-jdk18on} on the class path.
   */
  public record Identity(Path certificate, Path key) {}
}
