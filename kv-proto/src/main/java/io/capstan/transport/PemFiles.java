package io.capstan.transport;

import io.grpc.util.CertificateUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;

/** A parser of PEM certificates and keys that explains why an unusable file was rejected. */
final class PemFiles {
  private static final String CERTIFICATE = "-----BEGIN CERTIFICATE-----";
  private static final String KEY = "-----BEGIN PRIVATE KEY-----";

  private PemFiles() {}

  /** The contents of the files, with an empty string for a file that is not configured. */
  record Contents(String authorities, String certificate, String key) {
    static Contents of(TlsFiles files) {
      return new Contents(
          text(files.authorities()),
          files.identity().map(own -> text(own.certificate())).orElse(""),
          files.identity().map(own -> text(own.key())).orElse(""));
    }

    @Override
    public String toString() {
      return "certificates and a key"; // never print the private key
    }
  }

  /** Returns the CA certificates that are currently valid. */
  static X509Certificate[] authorities(Path file, String text) {
    X509Certificate[] valid =
        Stream.of(certificates(file, text))
            .filter(PemFiles::isValid)
            .toArray(X509Certificate[]::new);
    if (valid.length == 0) {
      throw new CertificateFileException(
          file, "its certificates have expired or are not yet valid");
    }
    return valid;
  }

  private static boolean isValid(X509Certificate certificate) {
    try {
      certificate.checkValidity();
      return true;
    } catch (CertificateExpiredException | CertificateNotYetValidException e) {
      return false;
    }
  }

  /** Throws {@link CertificateFileException} unless the certificate is valid and fits the key. */
  static void checkIdentity(TlsFiles.Identity files, X509Certificate certificate, PrivateKey key) {
    if (!isValid(certificate)) {
      throw new CertificateFileException(
          files.certificate(),
          "the certificate has expired or is not yet valid; its expiry date is "
              + certificate.getNotAfter());
    }
    String type = key.getAlgorithm().equals("EC") ? "ECDSA" : key.getAlgorithm();
    byte[] message = files.toString().getBytes(StandardCharsets.UTF_8);
    try {
      Signature signing = Signature.getInstance(type.startsWith("Ed") ? type : "SHA256with" + type);
      signing.initSign(key);
      signing.update(message);
      byte[] signed = signing.sign();
      signing.initVerify(certificate.getPublicKey());
      signing.update(message);
      if (signing.verify(signed)) {
        return;
      }
    } catch (GeneralSecurityException e) {
      throw new CertificateFileException(
          files.key(), "its key cannot be used: " + e.getMessage(), e);
    }
    throw new CertificateFileException(
        files.key(), "the key does not match the certificate in " + files.certificate());
  }

  static X509Certificate[] certificates(Path file, String text) {
    if (!text.contains(CERTIFICATE)) {
      throw new CertificateFileException(
          file, "there is no certificate in it; a PEM file has the line " + CERTIFICATE);
    }
    try {
      return CertificateUtils.getX509Certificates(bytes(text));
    } catch (GeneralSecurityException e) {
      throw new CertificateFileException(
          file, "its certificate cannot be used: " + e.getMessage(), e);
    }
  }

  static PrivateKey key(Path file, String text) {
    if (!text.contains(KEY)) {
      throw new CertificateFileException(
          file,
          text.contains("PRIVATE KEY-----")
              ? "the key is encrypted or in an older form; convert it:"
                  + " openssl pkcs8 -topk8 -nocrypt -in KEY -out NEW_KEY"
              : "there is no private key in it; a PEM file has the line " + KEY);
    }
    try {
      return CertificateUtils.getPrivateKey(bytes(text));
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      throw new CertificateFileException(file, "its key cannot be used: " + e.getMessage(), e);
    }
  }

  private static String text(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException e) {
      throw new CertificateFileException(file, "there is no such file", e);
    } catch (IOException e) {
      throw new CertificateFileException(file, "it cannot be read: " + e.getMessage(), e);
    }
  }

  private static ByteArrayInputStream bytes(String text) {
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
  }
}
