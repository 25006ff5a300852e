package io.capstan.transport;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The locations of a process's PEM files.
 *
 * @param authorities the certificates of the trusted certificate authorities (CAs)
 * @param identity this process's own certificate and key, or empty if it has none
 */
public record TlsFiles(Path authorities, Optional<Identity> identity) {
  /**
   * A certificate and its private key.
   *
   * @param certificate the certificate chain up to a CA, starting with this process's own
   *     certificate
   * @param key the private key in unencrypted PKCS #8 format
   */
  public record Identity(Path certificate, Path key) {}
}
