package io.capstan.transport;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** One version of a process's trusted CAs, certificate chain and private key. Immutable. */
public final class Credentials {
  private final List<X509Certificate> configuredAuthorities;
  private final List<X509Certificate> authorities;
  private final X509ExtendedTrustManager validator;
  private final Optional<Own> own;

  /**
   * The process's own certificate.
   *
   * @param path the certificate and its issuers, including those that are trusted CAs
   * @param presented the chain that is sent in handshakes
   */
  record Own(List<X509Certificate> path, List<X509Certificate> presented, PrivateKey key) {
    /** Omits the private key. */
    @Override
    public String toString() {
      return CertificateChains.name(path.get(0));
    }
  }

  /** Parses the files' contents, or throws {@link CertificateFileException}. */
  Credentials(TlsFiles files, Function<Path, ByteString> contents) {
    KeyPassword password =
        files
            .password()
            .map(file -> KeyPassword.of(file, contents.apply(file)))
            .orElse(KeyPassword.NONE);
    Function<Path, CredentialFile> open =
        file -> new CredentialFile(file, contents.apply(file), password);
    configuredAuthorities = open.apply(files.authorities()).certificates();
    authorities = current(files.authorities(), configuredAuthorities);
    validator = createValidator(files.authorities(), authorities);
    own = files.identity().map(identity -> findOwn(identity, open));
  }

  private static List<X509Certificate> current(Path file, List<X509Certificate> all) {
    List<X509Certificate> valid = all.stream().filter(CertificateChains::isCurrent).toList();
    if (valid.isEmpty()) {
      throw new CertificateFileException(
          file, CertificateChains.dateProblem(all).orElse("no certificate is currently valid"));
    }
    return valid;
  }

  private static X509ExtendedTrustManager createValidator(
      Path file, List<X509Certificate> trusted) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate authority : trusted) {
        store.setCertificateEntry(Integer.toString(store.size()), authority);
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateFileException(file, "the CAs cannot be used: " + e.getMessage(), e);
    }
  }

  private Own findOwn(TlsFiles.Identity files, Function<Path, CredentialFile> open) {
    List<X509Certificate> all = open.apply(files.certificate()).certificates();
    for (PrivateKey key : open.apply(files.key()).keys()) {
      Optional<X509Certificate> leaf =
          all.stream()
              .filter(each -> PrivateKeys.matches(files.key(), key, each))
              .max(CertificateChains.BY_VALIDITY);
      Optional<String> problem = leaf.flatMap(CertificateChains::dateProblem);
      if (problem.isPresent()) {
        throw new CertificateFileException(files.certificate(), problem.get());
      }
      if (leaf.isPresent()) {
        List<X509Certificate> path = CertificateChains.path(leaf.get(), all, authorities);
        return new Own(path, toPresent(path, all), key);
      }
    }
    throw new CertificateFileException(
        files.key(),
        "the key does not match the certificate in "
            + files.certificate()
            + "; use the key that the certificate was requested with");
  }

  /**
   * Returns the path without its root, followed by the file's other intermediates. A peer that
   * trusts another root may need those.
   */
  private static List<X509Certificate> toPresent(
      List<X509Certificate> path, List<X509Certificate> file) {
    Stream<X509Certificate> others =
        file.stream()
            .filter(each -> each.getBasicConstraints() >= 0)
            .filter(CertificateChains::isCurrent);
    return Stream.concat(path.stream(), others)
        .filter(each -> each.equals(path.get(0)) || !CertificateChains.issued(each, each))
        .distinct()
        .toList();
  }

  /** Returns the trusted CAs that were valid when the files were read. */
  public List<X509Certificate> authorities() {
    return authorities;
  }

  /** Returns true if a CA has become valid or has expired since the files were read. */
  boolean isOutdated() {
    return !configuredAuthorities.stream()
        .filter(CertificateChains::isCurrent)
        .toList()
        .equals(authorities);
  }

  /** Returns the process's certificate followed by its issuers, or an empty list if it has none. */
  public List<X509Certificate> path() {
    return own.map(Own::path).orElse(List.of());
  }

  /**
   * Returns the reason why a peer that trusts the same CAs would reject this process's chain, if
   * any. A missing key usage is left to {@link CertificateChains#usageProblem}.
   */
  public Optional<String> chainProblem() {
    X509Certificate[] chain = presented().toArray(X509Certificate[]::new);
    try {
      validator.checkServerTrusted(chain, "UNKNOWN"); // the authentication type of TLS 1.3
      return Optional.empty();
    } catch (CertificateException e) {
      boolean lacksUsage =
          CertificateChains.usageProblem(chain[0], CertificateChains.Usage.SERVER).isPresent();
      return CertificateChains.dateProblem(path())
          .or(() -> CertificateChains.issuerProblem(path(), authorities))
          .or(() ->
              lacksUsage ? Optional.empty() : Optional.of(CertificateChains.invalid(chain[0], e)));
    }
  }

  /** Returns the chain that is sent in handshakes, or an empty list if the process has none. */
  public List<X509Certificate> presented() {
    return own.map(Own::presented).orElse(List.of());
  }

  Optional<Own> own() {
    return own;
  }

  X509ExtendedTrustManager validator() {
    return validator;
  }
}
