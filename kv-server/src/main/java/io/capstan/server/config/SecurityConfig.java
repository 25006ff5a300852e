package io.capstan.server.config;

import io.capstan.transport.IdentityPatterns;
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
 * @param nodes the names that identify a node's certificate
 * @param administrators the names that identify an administrator's certificate
 */
public record SecurityConfig(
    Optional<TlsFiles> tls,
    boolean users,
    IdentityPatterns nodes,
    IdentityPatterns administrators) {
  private static final ValueType<IdentityPatterns> IDENTITIES =
      new ValueType<>(
          "list of certificate names",
          "CN=name, DNS=name or URI=name, separated by commas; * is a wildcard",
          IdentityPatterns::parse);

  static final Setting<Optional<Path>> TLS_CA =
      Setting.of(
          "tls-ca",
          ValueTypes.optionalPath(),
          "",
          "file with the CA certificates that sign the certificates of nodes and users",
          "TLS is off unless tls-ca, tls-cert and tls-key are all set");

  static final Setting<Optional<Path>> TLS_CERT =
      Setting.of(
          "tls-cert",
          ValueTypes.optionalPath(),
          "",
          "file with this node's certificate and its intermediate CAs",
          "TLS is off unless tls-ca, tls-cert and tls-key are all set");

  static final Setting<Optional<Path>> TLS_KEY =
      Setting.of(
          "tls-key",
          ValueTypes.optionalPath(),
          "",
          "file with the private key of this node's certificate; may be the same as tls-cert",
          "TLS is off unless tls-ca, tls-cert and tls-key are all set");

  static final Setting<Optional<Path>> TLS_KEY_PASSWORD_FILE =
      Setting.of(
          "tls-key-password-file",
          ValueTypes.optionalPath(),
          "",
          "file whose first line is the password of an encrypted key or a key store",
          "most keys are not encrypted");

  static final Setting<Optional<Path>> TLS_CRL =
      Setting.of(
          "tls-crl",
          ValueTypes.optionalPath(),
          "",
          "file with certificate revocation lists; reloaded while the node runs",
          "not every CA publishes a list");

  static final Setting<IdentityPatterns> TLS_NODE_IDENTITY =
      Setting.of(
          "tls-node-identity",
          IDENTITIES,
          "CN=node",
          "the names that identify nodes. A certificate with one of these names has"
              + " access to all data",
          "the name that kv cert dev uses");

  static final Setting<IdentityPatterns> TLS_ADMIN_IDENTITY =
      Setting.of(
          "tls-admin-identity",
          IDENTITIES,
          "CN=admin",
          "the names that identify administrators. A certificate with one of these"
              + " names has all permissions",
          "the name that kv cert dev uses");

  static final Setting<Boolean> USERS =
      Setting.of(
          "users",
          ValueTypes.bool(),
          "true",
          "whether only known users may read and write, which applies only with TLS. If"
              + " false, everybody who can connect may read and write",
          "a reachable node must not serve unauthenticated callers");

  static final Section SECTION =
      new Section(
          "Security",
          List.of(
              TLS_CA,
              TLS_CERT,
              TLS_KEY,
              TLS_KEY_PASSWORD_FILE,
              TLS_CRL,
              TLS_NODE_IDENTITY,
              TLS_ADMIN_IDENTITY,
              USERS),
          List.of());

  /** No encryption and no authentication. */
  public static final SecurityConfig OFF =
      new SecurityConfig(
          Optional.empty(),
          false,
          new IdentityPatterns(List.of()),
          new IdentityPatterns(List.of()));

  static SecurityConfig of(Values values) {
    Optional<Path> authorities = values.get(TLS_CA);
    Optional<Path> certificate = values.get(TLS_CERT);
    Optional<Path> key = values.get(TLS_KEY);
    Optional<Path> password = values.get(TLS_KEY_PASSWORD_FILE);
    Optional<Path> revocations = values.get(TLS_CRL);
    long named = Stream.of(authorities, certificate, key).filter(Optional::isPresent).count();
    if (named == 0 && password.isEmpty() && revocations.isEmpty()) {
      return OFF;
    }
    if (named < 3) {
      throw new ConfigException(
          "TLS needs all of %s, %s and %s, or no tls- file at all."
              .formatted(TLS_CA.key(), TLS_CERT.key(), TLS_KEY.key()));
    }
    var identity = new TlsFiles.Identity(certificate.get(), key.get());
    var files = new TlsFiles(authorities.get(), Optional.of(identity), password, revocations);
    return new SecurityConfig(
        Optional.of(files),
        values.get(USERS),
        values.get(TLS_NODE_IDENTITY),
        values.get(TLS_ADMIN_IDENTITY));
  }
}
