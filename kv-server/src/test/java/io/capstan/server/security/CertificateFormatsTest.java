package io.capstan.server.security;

import static io.capstan.server.security.CompanyCa.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.transport.CertificateFileException;
import io.capstan.transport.CertificateStore;
import io.capstan.transport.CommonNames;
import io.capstan.transport.TlsFiles;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each case rewrites some of the files {@code ca}, {@code crt}, {@code key} and {@code pw}. */
class CertificateFormatsTest {
  @TempDir private static Path directory;
  private final CompanyCa ca = new CompanyCa(directory);

  @BeforeAll
  static void issue() {
    CompanyCa.create(directory)
        .run("openssl genrsa -out rsa.key 2048; issue_node rsa; issue_node ec");
  }

  @BeforeEach
  void writePlainFiles() {
    ca.run("cp root.crt ca; cat ec.crt issuing.crt >crt; cp ec.key key; echo ' se cret' >pw");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cp rsa.pem crt; cp rsa.key key",
        "cp rsa.pem crt; openssl rsa -in rsa.key -traditional >key",
        "cp rsa.pem crt; openssl rsa -in rsa.key -traditional -outform DER >key",
        "(openssl ecparam -name prime256v1; openssl ec -in ec.key) >key",
        "openssl ec -in ec.key -outform DER >key",
        "openssl pkcs8 -topk8 -nocrypt -in ec.key -outform DER >key",
        "cat rsa.key ec.key >key",
        "cat root.crt issuing.crt ec.key ec.crt issuing.crt | tee key >crt",
        "cp ec.crt crt; cat issuing.crt >>ca",
        "openssl x509 -in ec.crt -outform DER >crt; openssl x509 -in issuing.crt -outform DER >ca",
        "(openssl x509 -text -in ec.crt; cat issuing.crt; echo trailing text) >crt",
        "openssl x509 -in root.crt -addtrust serverAuth >ca",
        "openssl crl2pkcs7 -nocrl -certfile ec.pem >crt",
        "openssl crl2pkcs7 -nocrl -certfile ec.pem -outform DER >crt",
        "openssl pkcs12 -export -in ec.pem -passout pass: | tee key >crt",
        "openssl pkcs12 -export -in ec.pem -passout pass: | openssl pkcs12 -nodes -passin pass: | tee key >crt",
        "sed 's/^/    /' ec.pem | tee key >crt",
        "sed 's/^/# /' rsa.crt >>ca",
        "tr -d '\\n' <ec.pem | tee key >crt",
        "printf 'x\\r\\n' >pw; openssl pkcs8 -topk8 -in ec.key -passout file:pw >key",
        "printf 'p\\303\\244ss' >pw; openssl pkcs8 -topk8 -in ec.key -passout file:pw >key"
      })
  void everyLayoutYieldsTheSameChain(String commands) {
    ca.run(commands);
    assertUsable();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "openssl pkcs8 -topk8 -in ec.key -passout file:pw >key",
        "openssl pkcs8 -topk8 -in ec.key -passout file:pw -outform DER >key",
        "openssl pkcs8 -topk8 -in ec.key -passout file:pw -v2 des3 >key",
        "openssl pkcs8 -topk8 -in ec.key -passout file:pw -v2 aes128 -v2prf hmacWithSHA1 >key",
        "openssl pkcs8 -topk8 -in ec.key -passout file:pw -v1 PBE-SHA1-3DES >key",
        "openssl ec -in ec.key -passout file:pw -aes256 >key",
        "cp rsa.pem crt; openssl rsa -in rsa.key -traditional -passout file:pw -des3 >key",
        "openssl pkcs12 -export -in ec.pem -passout file:pw | tee key >crt",
        "openssl pkcs12 -export -legacy -in ec.pem -passout file:pw | tee key >crt"
      })
  void anEncryptedKeyNeedsItsPassword(String commands) {
    ca.run(commands);
    assertUsable();
    assertSays(
        "tls-key-password-file",
        assertThrows(CertificateFileException.class, () -> load(Optional.empty())));
    ca.run("echo wrong >pw");
    assertSays("does not decrypt", assertThrows(CertificateFileException.class, this::load));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void filesFromWindowsAreRead(String charset) throws IOException {
    ca.run("openssl ec -in ec.key -passout file:pw -aes128 >key");
    for (String name : List.of("ca", "crt", "key", "pw")) {
      String text = "\uFEFF" + Files.readString(ca.file(name)).replace("\n", "\r\n");
      Files.writeString(ca.file(name), text, Charset.forName(charset));
    }
    assertUsable();
  }

  @ParameterizedTest
  @ValueSource(strings = {"JKS", "PKCS12"})
  void javaKeyStoresAndTrustStoresAreRead(String type) throws Exception {
    char[] password = " se cret".toCharArray();
    ca.run("openssl pkcs12 -export -name own -in ec.pem -passout file:pw >key");
    KeyStore source = KeyStore.getInstance(ca.file("key").toFile(), password);
    KeyStore store = KeyStore.getInstance(type);
    store.load(null, null);
    store.setCertificateEntry("ca", load().credentials().authorities().get(0));
    try (var trusted = Files.newOutputStream(ca.file("ca"));
        var own = Files.newOutputStream(ca.file("key"))) {
      store.store(trusted, password);
      store.setKeyEntry(
          "own", source.getKey("own", password), password, source.getCertificateChain("own"));
      store.store(own, password);
    }
    ca.run("cp key crt");
    assertUsable();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      value = {
        "cp ec.key crt; cp ec.crt key => check whether the files are swapped",
        "cp ec.crt key => key: expected a private key, but found a block labeled CERTIFICATE",
        "openssl x509 -in ec.crt -outform DER >key => key: expected a private key",
        "openssl ec -in ec.key -outform DER >crt => crt: expected a certificate",
        "cp ec.csr crt => certificate signing request",
        "sed 's/PRIVATE/OPENSSH PRIVATE/' ec.key >key => an OpenSSH key",
        "openssl pkey -in ec.key -pubout >key => PUBLIC KEY",
        "cp rsa.key key => the key does not match",
        "cp issuing.crt crt => the key does not match",
        "openssl genpkey -algorithm ed25519 >key => Ed25519 and Ed448 keys are not supported",
        "openssl ecparam -genkey -name secp256k1 >key => curve are not supported",
        "openssl ec -in ec.key -param_enc explicit >key => explicit curve parameters",
        "openssl pkcs8 -topk8 -scrypt -in ec.key -passout file:pw >key => convert it",
        "head -n 3 ec.crt >crt => truncated",
        "sed 3d ec.crt >crt => a certificate is corrupt",
        "sed 3d ec.key >key => the private key is corrupt",
        "sed '3s/./?/' ec.key >key => not valid Base64",
        "base64 <ec.crt >crt => base64 -d",
        ": >ca => ca: expected a certificate, but found an empty file",
        "echo '<html>' >ca => none in PEM, DER or PKCS #12 format",
        "rm pw => pw: there is no such file"
      })
  void anInvalidFileIsRefusedWithTheReason(String commands, String message) {
    ca.run(commands);
    assertSays(message, assertThrows(CertificateFileException.class, this::load));
  }

  /** Any other exception would reach the operator as a stack trace. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "openssl ec -in ec.key -outform DER >key",
        "openssl pkcs8 -topk8 -iter 1 -in ec.key -passout file:pw -outform DER >key",
        "openssl pkcs12 -export -iter 1 -in ec.pem -passout file:pw >key"
      })
  void aTruncatedBinaryFileIsRefused(String commands) throws IOException {
    ca.run(commands);
    byte[] whole = Files.readAllBytes(ca.file("key"));
    for (int length = 0; length < whole.length; length += 1 + length / 4) {
      Files.write(ca.file("key"), Arrays.copyOf(whole, length));
      assertThrows(CertificateFileException.class, this::load);
    }
  }

  private void assertUsable() {
    CertificateStore store = load();
    assertEquals(Optional.empty(), store.credentials().chainProblem());
    X509ExtendedKeyManager identity = store.identity().orElseThrow();
    X509Certificate[] sent =
        identity.getCertificateChain(identity.chooseServerAlias("EC", null, null));
    assertEquals(
        List.of("node", "Example issuing"),
        Stream.of(sent).flatMap(each -> CommonNames.of(each).stream()).toList());
  }

  private CertificateStore load() {
    return load(Optional.of(ca.file("pw")));
  }

  private CertificateStore load(Optional<Path> password) {
    var identity = new TlsFiles.Identity(ca.file("crt"), ca.file("key"));
    return new CertificateStore(
        new TlsFiles(ca.file("ca"), Optional.of(identity), password, Optional.empty()));
  }
}
