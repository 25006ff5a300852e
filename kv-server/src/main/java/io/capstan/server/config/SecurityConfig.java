package io.capstan.server.config;

import io.capstan.transport.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Settings for TLS and authentication.
 *
 * @param tls the certificate files, or empty for plaintext connections
 * @param users whether only authenticated users may read and write
 */
public record SecurityConfig(Optional<TlsFiles> tls, boolean users) {
  static final Setting<Optional<Path>> TLS_CA =
      Setting.of(
          "tls-ca",
          ValueTypes.optionalPath(),
          "",
          "PEM file with the CA certificates that sign the certificates of nodes and users",
          "TLS is off unless all three files are named");

  static final Setting<Optional<Path>> TLS_CERT =
      Setting.of(
          "tls-cert",
          ValueTypes.optionalPath(),
          "",
          "PEM file with this node's certificate; its common name must be node",
          "see tls-ca");

  static final Setting<Optional<Path>> TLS_KEY =
      Setting.of(
          "tls-key",
          ValueTypes.optionalPath(),
          "",
          "PEM file with the key of this node's certificate, in PKCS #8 and without a password",
          "see tls-ca");

  static final Setting<Boolean> USERS =
      Setting.of(
          "users",
          ValueTypes.bool(),
          "true",
          "with TLS: only known users may read and write; if false, everybody who can connect may",
          "a reachable node must not serve unauthenticated callers");

  static final Section SECTION =
      new Section("Security", List.of(TLS_CA, TLS_CERT, TLS_KEY, USERS), List.of());

  /** No encryption and no authentication. */
  public static final SecurityConfig OFF = new SecurityConfig(Optional.empty(), false);

  static SecurityConfig of(Values values) {
    Optional<Path> authorities = values.get(TLS_CA);
    Optional<Path> certificate = values.get(TLS_CERT);
    Optional<Path> key = values.get(TLS_KEY);
    long named = Stream.of(authorities, certificate, key).filter(Optional::isPresent).count();
    if (named == 0) {
      return OFF;
    }
    if (named < 3) {
      throw new ConfigException(
          "TLS needs all of %s, %s and %s, or none of them."
              .formatted(TLS_CA.key(), TLS_CERT.key(), TLS_KEY.key()));
    }
    return new SecurityConfig(
        Optional.of(
            new TlsFiles(
                authorities.get(),
                Optional.of(new TlsFiles.Identity(certificate.get(), key.get())))),
        values.get(USERS));
  }
}
