package io.capstan.transport;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * A file with certificates, a private key or revocation lists, in PEM, DER, PKCS #7, PKCS #12 or
 * JKS format. If the file lacks what is asked for, a {@link CertificateFileException} says what it
 * contains instead. Immutable.
 */
final class CredentialFile {
  /** The start, in hex, of a JKS file, or of a PKCS #12 file (a sequence with version 3). */
  private static final Pattern KEY_STORE =
      Pattern.compile("feedfeed|30(80|81.{2}|82.{4}|83.{6})020103");

  private static final int MAGIC_BYTES = 8;

  /** Five dashes and "BEGI" in Base64. */
  private static final String ENCODED_PEM = "LS0tLS1CRUdJ";

  private final Path path;
  private final ByteString bytes;
  private final KeyPassword password;
  private final List<PemBlock> blocks;

  CredentialFile(Path path, ByteString bytes, KeyPassword password) {
    this.path = path;
    this.bytes = bytes;
    this.password = password;
    this.blocks = PemBlock.parse(path, bytes);
  }

  /** Returns at least one certificate. */
  List<X509Certificate> certificates() {
    List<X509Certificate> found = anyCertificates();
    if (found.isEmpty()) {
      throw lacks("a certificate");
    }
    return found;
  }

  List<X509Certificate> anyCertificates() {
    try {
      List<Certificate> found =
          isKeyStore() ? password.decrypt(path, this::storedCertificates) : encodedCertificates();
      return found.stream().map(X509Certificate.class::cast).distinct().toList();
    } catch (GeneralSecurityException | IOException e) {
      rejectIfRecognized("a certificate", e);
      return List.of();
    }
  }

  private List<Certificate> encodedCertificates() throws CertificateException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<Certificate> found = new ArrayList<>();
    for (PemBlock block : blocksOrDer(PemBlock::isCertificate)) {
      if (block.label().startsWith("TRUSTED")) { // OpenSSL's trust settings follow the certificate.
        found.add(factory.generateCertificate(block.der().newInput()));
      } else {
        found.addAll(factory.generateCertificates(block.der().newInput()));
      }
    }
    return found;
  }

  /** Returns at least one private key. */
  List<PrivateKey> keys() {
    List<PrivateKey> found = new ArrayList<>();
    try {
      if (isKeyStore()) {
        found.addAll(password.decrypt(path, this::storedKeys));
      } else {
        for (PemBlock block : blocksOrDer(PemBlock::isPrivateKey)) {
          found.add(PrivateKeys.decode(path, block, password));
        }
      }
    } catch (GeneralSecurityException | IOException e) {
      rejectIfRecognized("the private key", e);
    }
    if (found.isEmpty()) {
      throw lacks("a private key");
    }
    return found;
  }

  /** Returns at least one revocation list. */
  List<X509CRL> revocationLists() {
    List<X509CRL> found = new ArrayList<>();
    try {
      for (PemBlock block : blocksOrDer(each -> each.label().endsWith("CRL"))) {
        CertificateFactory.getInstance("X.509")
            .generateCRLs(block.der().newInput())
            .forEach(list -> found.add((X509CRL) list));
      }
    } catch (GeneralSecurityException e) {
      rejectIfRecognized("a revocation list", e);
    }
    if (found.isEmpty()) {
      throw lacks("a certificate revocation list");
    }
    return found;
  }

  private List<PemBlock> blocksOrDer(Predicate<PemBlock> wanted) {
    return blocks.isEmpty() && magic().startsWith("30")
        ? List.of(new PemBlock("DER", Optional.empty(), bytes))
        : blocks.stream().filter(wanted).toList();
  }

  private boolean isKeyStore() {
    return KEY_STORE.matcher(magic()).lookingAt();
  }

  private String magic() {
    return HexFormat.of()
        .formatHex(bytes.substring(0, Math.min(MAGIC_BYTES, bytes.size())).toByteArray());
  }

  private List<Certificate> storedCertificates(String secret)
      throws GeneralSecurityException, IOException {
    KeyStore store = keyStore(secret);
    List<Certificate> found = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      if (store.isCertificateEntry(alias)) {
        found.add(store.getCertificate(alias));
      } else if (store.getCertificateChain(alias) != null) {
        found.addAll(List.of(store.getCertificateChain(alias)));
      }
    }
    return found;
  }

  private List<PrivateKey> storedKeys(String secret) throws GeneralSecurityException, IOException {
    KeyStore store = keyStore(secret);
    List<PrivateKey> found = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      if (store.getKey(alias, secret.toCharArray()) instanceof PrivateKey key) {
        found.add(key);
      }
    }
    return found;
  }

  private KeyStore keyStore(String secret) throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12"); // also reads JKS
    try {
      store.load(bytes.newInput(), secret.toCharArray());
      return store;
    } catch (IOException e) {
      if (e.getCause() instanceof UnrecoverableKeyException wrongPassword) {
        throw wrongPassword;
      }
      throw e;
    }
  }

  /** Reports a parse failure, unless the file is DER and may simply contain something else. */
  private void rejectIfRecognized(String item, Exception failure) {
    if (!blocks.isEmpty() || isKeyStore()) {
      String reason = Objects.requireNonNullElse(failure.getMessage(), "truncated");
      throw new CertificateFileException(
          path,
          "%s is corrupt or unsupported (%s); export it again".formatted(item, reason),
          failure);
    }
  }

  private CertificateFileException lacks(String item) {
    return new CertificateFileException(path, "expected " + item + ", but found " + contents());
  }

  private String contents() {
    if (!blocks.isEmpty()) {
      return describe(blocks.get(blocks.size() - 1));
    }
    if (isKeyStore()) {
      return "a key store in which Java sees none; convert it: openssl pkcs12 -in FILE -out PEM";
    }
    String text = SecretFiles.decode(bytes).strip();
    if (text.startsWith(ENCODED_PEM)) {
      return "Base64-encoded PEM, as in a Kubernetes Secret; decode it: base64 -d";
    }
    return text.isEmpty() ? "an empty file" : "none in PEM, DER or PKCS #12 format; check the path";
  }

  private static String describe(PemBlock block) {
    if (block.label().endsWith("REQUEST")) {
      return "a certificate signing request; have your CA sign it, and use the certificate";
    }
    if (block.label().startsWith("OPENSSH")) {
      return "an OpenSSH key; use the key that the certificate was requested with";
    }
    String advice =
        block.isPrivateKey() || block.isCertificate()
            ? "check whether the files are swapped"
            : "check the path";
    return "a block labeled " + block.label() + "; " + advice;
  }
}
