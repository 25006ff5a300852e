package io.capstan.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.UnrecoverableKeyException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.EncryptedPrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.PBES2Parameters;
import org.bouncycastle.asn1.pkcs.PBKDF2Params;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.generators.OpenSSLPBEParametersGenerator;
import org.bouncycastle.crypto.params.KeyParameter;

/**
 * A converter of PKCS #1, SEC 1 and encrypted private keys to unencrypted PKCS #8.
 *
 * <p>This is the only class that uses Bouncy Castle, and it is loaded only for these formats. The
 * ciphers are the JDK's, because Bouncy Castle's JCE provider cannot be relocated into the client
 * jar without losing its signature.
 */
final class KeyFormats {
  /** A CBC cipher, with its name in a DEK-Info header and its object identifier in PBES2. */
  private record Cbc(String name, String oid, String algorithm, int keyBits) {
    Cipher decrypting(byte[] key, byte[] iv) throws GeneralSecurityException {
      Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
      cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, algorithm), new IvParameterSpec(iv));
      return cipher;
    }
  }

  private static final List<Cbc> CIPHERS =
      List.of(
          new Cbc("AES-128-CBC", "2.16.840.1.101.3.4.1.2", "AES", 128),
          new Cbc("AES-192-CBC", "2.16.840.1.101.3.4.1.22", "AES", 192),
          new Cbc("AES-256-CBC", "2.16.840.1.101.3.4.1.42", "AES", 256),
          new Cbc("DES-EDE3-CBC", "1.2.840.113549.3.7", "DESede", 192));

  private static final Map<ASN1ObjectIdentifier, String> DERIVATIONS =
      Map.of(
          PKCSObjectIdentifiers.id_hmacWithSHA1, "PBKDF2WithHmacSHA1",
          PKCSObjectIdentifiers.id_hmacWithSHA256, "PBKDF2WithHmacSHA256",
          PKCSObjectIdentifiers.id_hmacWithSHA384, "PBKDF2WithHmacSHA384",
          PKCSObjectIdentifiers.id_hmacWithSHA512, "PBKDF2WithHmacSHA512");

  private static final int LEGACY_SALT_BYTES = 8;

  private KeyFormats() {}

  /**
   * Converts a key. The format is detected from the ASN.1 structure, because DER files have no
   * label.
   *
   * @throws UnrecoverableKeyException if the password is wrong
   * @throws NoSuchAlgorithmException if the encryption is not supported
   * @throws IOException if the block is not a private key
   */
  static byte[] toPkcs8(PemBlock block, String password)
      throws GeneralSecurityException, IOException {
    byte[] der = block.der().toByteArray();
    try {
      if (block.encryption().isPresent()) {
        return decrypt(legacyCipher(block.encryption().get(), password), der);
      }
      if (ASN1Sequence.getInstance(der).getObjectAt(0) instanceof ASN1Sequence) {
        var encrypted = EncryptedPrivateKeyInfo.getInstance(der);
        return decrypt(pkcs8Cipher(encrypted, password), encrypted.getEncryptedData());
      }
      return wrap(der);
    } catch (RuntimeException e) {
      // Bouncy Castle reports unexpected ASN.1 with several kinds of unchecked exception.
      throw new IOException("unexpected ASN.1 structure", e);
    }
  }

  private static byte[] wrap(byte[] der) throws IOException {
    ASN1Encodable afterVersion = ASN1Sequence.getInstance(der).getObjectAt(1);
    if (afterVersion instanceof ASN1Sequence) {
      return PrivateKeyInfo.getInstance(der).getEncoded();
    }
    if (afterVersion instanceof ASN1OctetString) {
      ECPrivateKey key = ECPrivateKey.getInstance(der);
      var curve =
          new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, key.getParametersObject());
      return new PrivateKeyInfo(curve, key).getEncoded();
    }
    var rsa = new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);
    return new PrivateKeyInfo(rsa, RSAPrivateKey.getInstance(der)).getEncoded();
  }

  private static byte[] decrypt(Cipher cipher, byte[] encrypted) throws UnrecoverableKeyException {
    try {
      return wrap(cipher.doFinal(encrypted));
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      // A wrong password yields either invalid padding or random bytes.
      throw new UnrecoverableKeyException("wrong password");
    }
  }

  private static Cipher legacyCipher(String header, String password)
      throws GeneralSecurityException {
    String[] nameAndIv = header.split(",", 2);
    Cbc cbc = cipher(nameAndIv[0]);
    byte[] iv = HexFormat.of().parseHex(nameAndIv[1]);
    var derivation = new OpenSSLPBEParametersGenerator();
    derivation.init(password.getBytes(UTF_8), Arrays.copyOf(iv, LEGACY_SALT_BYTES));
    var key = (KeyParameter) derivation.generateDerivedParameters(cbc.keyBits());
    return cbc.decrypting(key.getKey(), iv);
  }

  private static Cipher pkcs8Cipher(EncryptedPrivateKeyInfo key, String password)
      throws GeneralSecurityException, IOException {
    AlgorithmIdentifier scheme = key.getEncryptionAlgorithm();
    if (scheme.getAlgorithm().equals(PKCSObjectIdentifiers.id_PBES2)) {
      return pbes2Cipher(PBES2Parameters.getInstance(scheme.getParameters()), password);
    }
    var pbes1 = new javax.crypto.EncryptedPrivateKeyInfo(key.getEncoded());
    var secret =
        SecretKeyFactory.getInstance(pbes1.getAlgName())
            .generateSecret(new PBEKeySpec(password.toCharArray()));
    Cipher cipher = Cipher.getInstance(pbes1.getAlgName());
    cipher.init(Cipher.DECRYPT_MODE, secret, pbes1.getAlgParameters());
    return cipher;
  }

  /** Returns a PBES2 cipher. The JDK's PBES2 lacks Triple DES, which {@code openssl req} uses. */
  private static Cipher pbes2Cipher(PBES2Parameters scheme, String password)
      throws GeneralSecurityException {
    if (!scheme.getKeyDerivationFunc().getAlgorithm().equals(PKCSObjectIdentifiers.id_PBKDF2)) {
      throw new NoSuchAlgorithmException("a key derivation other than PBKDF2");
    }
    Cbc cbc = cipher(scheme.getEncryptionScheme().getAlgorithm().getId());
    var pbkdf2 = PBKDF2Params.getInstance(scheme.getKeyDerivationFunc().getParameters());
    ASN1ObjectIdentifier hash = pbkdf2.getPrf().getAlgorithm();
    int iterations = pbkdf2.getIterationCount().intValueExact();
    var spec = new PBEKeySpec(password.toCharArray(), pbkdf2.getSalt(), iterations, cbc.keyBits());
    var derivation = SecretKeyFactory.getInstance(DERIVATIONS.getOrDefault(hash, hash.getId()));
    var iv = ASN1OctetString.getInstance(scheme.getEncryptionScheme().getParameters());
    return cbc.decrypting(derivation.generateSecret(spec).getEncoded(), iv.getOctets());
  }

  private static Cbc cipher(String id) throws NoSuchAlgorithmException {
    return CIPHERS.stream()
        .filter(cbc -> cbc.name().equalsIgnoreCase(id) || cbc.oid().equals(id))
        .findFirst()
        .orElseThrow(() -> new NoSuchAlgorithmException("cipher " + id));
  }
}
