package io.capstan.transport;

import com.google.protobuf.ByteString;
import io.grpc.util.AdvancedTlsX509KeyManager;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The credentials and revocation lists that a process currently uses. They are reloaded separately,
 * so that a bad renewal cannot delay a revocation, or the reverse. A reload that throws {@link
 * CertificateFileException} changes nothing. Thread-safe.
 */
public final class CertificateStore {
  private final TlsFiles files;
  private final AdvancedTlsX509KeyManager identity = new AdvancedTlsX509KeyManager();
  private volatile Credentials credentials;
  private volatile Revocations revocations = Revocations.NONE;
  private Map<Path, ByteString> contents;
  private Optional<ByteString> revocationContents = Optional.empty();

  /** Loads the files, or throws {@link CertificateFileException}. */
  public CertificateStore(TlsFiles files) {
    this.files = files;
    contents = read(files);
    credentials = parse(files, contents);
    credentials.own().ifPresent(this::present);
    reloadRevocations();
  }

  /**
   * Reloads the CAs, certificate and key, and returns true if they have changed.
   *
   * @param check throws {@link CertificateFileException} to reject the new credentials
   */
  public synchronized boolean reloadCredentials(Consumer<Credentials> check) {
    Map<Path, ByteString> latest = read(files);
    if (latest.equals(contents) && !credentials.isOutdated()) {
      return false;
    }
    Credentials renewed = parse(files, latest);
    check.accept(renewed);
    renewed.own().ifPresent(this::present);
    credentials = renewed;
    contents = latest;
    // Verify the lists again, because the known signers may have changed.
    revocationContents = Optional.empty();
    return true;
  }

  /** Reloads the revocation lists, and returns true if they have changed. */
  public synchronized boolean reloadRevocations() {
    Optional<ByteString> latest = files.revocations().map(SecretFiles::bytes);
    if (latest.equals(revocationContents)) {
      return false;
    }
    revocations =
        Revocations.parse(files.revocations().orElseThrow(), latest.orElseThrow(), credentials);
    revocationContents = latest;
    return true;
  }

  private static Map<Path, ByteString> read(TlsFiles files) {
    Set<Path> paths = new LinkedHashSet<>(List.of(files.authorities()));
    files.identity().ifPresent(own -> paths.addAll(List.of(own.certificate(), own.key())));
    files.password().ifPresent(paths::add);
    return paths.stream().collect(Collectors.toMap(path -> path, SecretFiles::bytes));
  }

  private static Credentials parse(TlsFiles files, Map<Path, ByteString> contents) {
    return new Credentials(files, path -> Objects.requireNonNull(contents.get(path)));
  }

  private void present(Credentials.Own own) {
    identity.updateIdentityCredentials(own.presented().toArray(X509Certificate[]::new), own.key());
  }

  public Credentials credentials() {
    return credentials;
  }

  public Revocations revocations() {
    return revocations;
  }

  /** Describes the revocation of a certificate in the chain, or returns empty if there is none. */
  public Optional<String> revocation(List<X509Certificate> chain) {
    return revocations.problem(chain, credentials.authorities());
  }

  /** Returns the key manager for this process's own certificate, if it has one. */
  public Optional<X509ExtendedKeyManager> identity() {
    return files.identity().map(present -> identity);
  }

  /** Returns a trust manager that verifies server host names and accepts any user certificate. */
  public X509ExtendedTrustManager hosts() {
    return new PeerTrust(this, Optional.empty());
  }

  /** Returns a trust manager that accepts only node certificates and ignores host names. */
  public X509ExtendedTrustManager nodes(IdentityPatterns nodes) {
    return new PeerTrust(this, Optional.of(nodes));
  }
}
