package io.capstan.transport;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Decoding of private keys, and matching them to certificates. */
final class PrivateKeys {
  /** The key types that Netty's TLS engine can sign with, and a signature algorithm for each. */
  private static final Map<String, String> SIGNATURES =
      Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA");

  /** Includes unsupported types, so that the error can name them. */
  private static final List<String> TYPES =
      List.of("EC", "RSA", "Ed25519", "Ed448", "RSASSA-PSS", "DSA");

  private PrivateKeys() {}

  /** Decodes a key, or throws {@link IOException} if the block is not a private key. */
  static PrivateKey decode(Path file, PemBlock block, KeyPassword password)
      throws GeneralSecurityException, IOException {
    Optional<PrivateKey> plain = fromPkcs8(block.der().toByteArray());
    if (plain.isPresent()) {
      return plain.get();
    }
    try {
      return fromPkcs8(password.decrypt(file, candidate -> KeyFormats.toPkcs8(block, candidate)))
          .orElseThrow(
              () -> unsupported(file, "keys of this type or with explicit curve parameters"));
    } catch (NoSuchAlgorithmException e) {
      throw new CertificateFileException(
          file,
          "the key's encryption is not supported ("
              + e.getMessage()
              + "); convert it: openssl pkcs8 -topk8 -v2 aes256 -in KEY -out NEW_KEY",
          e);
    } catch (NoClassDefFoundError e) {
      throw new CertificateFileException(
          file,
          "this key format needs org.bouncycastle:bcprov-jdk18on on the class path; add it, or"
              + " convert the key: openssl pkcs8 -topk8 -nocrypt -in KEY -out NEW_KEY",
          e);
    }
  }

  private static Optional<PrivateKey> fromPkcs8(byte[] der) {
    for (String type : TYPES) {
      try {
        return Optional.of(
            KeyFactory.getInstance(type).generatePrivate(new PKCS8EncodedKeySpec(der)));
      } catch (GeneralSecurityException anotherType) {
        // Try the next type.
      }
    }
    return Optional.empty();
  }

  /**
   * Returns true if the certificate has the public half of the key.
   *
   * @throws CertificateFileException if TLS cannot use the key
   */
  static boolean matches(Path file, PrivateKey key, X509Certificate certificate) {
    String algorithm = SIGNATURES.get(key.getAlgorithm());
    if (algorithm == null) {
      throw unsupported(file, key.getAlgorithm().replace("EdDSA", "Ed25519 and Ed448") + " keys");
    }
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      return verifies(signature, signature.sign(), certificate);
    } catch (GeneralSecurityException e) {
      throw unsupported(file, "keys of this size or curve");
    }
  }

  private static boolean verifies(Signature signature, byte[] signed, X509Certificate certificate) {
    try {
      signature.initVerify(certificate.getPublicKey());
      return signature.verify(signed);
    } catch (GeneralSecurityException anotherTypeOrSize) {
      return false;
    }
  }

  private static CertificateFileException unsupported(Path file, String keys) {
    return new CertificateFileException(
        file, keys + " are not supported; request a certificate for an RSA, P-256 or P-384 key");
  }
}
