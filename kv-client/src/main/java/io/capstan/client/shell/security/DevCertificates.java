package io.capstan.client.shell.security;

import io.capstan.client.shell.CommandFailed;
import io.capstan.transport.Certificates;
import io.capstan.transport.TlsFiles;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A directory holding a development certificate authority (CA) and the certificates it has issued:
 * {@code ca.crt}, plus {@code NAME.crt} and {@code NAME.key} for each name. The CA's private key
 * stays in {@code ca.p12}.
 *
 * <p>Certificates are generated with keytool because the JDK has no public API for issuing them.
 */
public record DevCertificates(Path directory) {
  /** The name of the user whose certificate has all permissions. */
  public static final String ADMIN = "admin";

  private static final String AUTHORITY = "ca";

  /** Required by keytool. The key is protected by directory permissions, not by this password. */
  private static final String PASSWORD = "capstan-dev";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");
  private static final int DAYS = 825;
  private static final int LINE = 64;
  private static final Set<PosixFilePermission> OWNER_ONLY =
      Set.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

  /** Returns the TLS files for connecting as a user, or empty if the user has no certificate. */
  public Optional<TlsFiles> of(String name) {
    return Files.exists(certificate(name))
        ? Optional.of(
            new TlsFiles(
                certificate(AUTHORITY),
                Optional.of(new TlsFiles.Identity(certificate(name), key(name)))))
        : Optional.empty();
  }

  private Path certificate(String name) {
    return directory.resolve(name + ".crt");
  }

  private Path key(String name) {
    return directory.resolve(name + ".key");
  }

  /** Creates the CA and returns true, or returns false if it already exists. */
  public boolean makeAuthority() {
    if (Files.exists(store())) {
      if (!Files.exists(certificate(AUTHORITY))) {
        write(AUTHORITY, false); // an earlier run was interrupted
      }
      return false;
    }
    try {
      DurableFiles.createDirectories(directory);
      if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create " + directory, e);
    }
    keytool(
        AUTHORITY,
        "Capstan development authority",
        "-ext",
        "bc:c",
        "-ext",
        "ku:c=keyCertSign,cRLSign");
    write(AUTHORITY, false);
    return true;
  }

  /** Issues a node certificate that is valid for localhost and the given hosts. */
  public void makeNode(List<String> hosts) {
    String names =
        Stream.concat(Stream.of("localhost", "127.0.0.1", "::1"), hosts.stream())
            .distinct()
            .map(host -> (isAddress(host) ? "ip:" : "dns:") + host)
            .collect(Collectors.joining(","));
    make(Certificates.NODE, "-ext", "san=" + names, "-ext", "eku=serverAuth,clientAuth");
  }

  /** Issues a client certificate for a user. */
  public void makeUser(String name) {
    if (!NAME.matcher(name).matches() || name.equals(AUTHORITY) || name.equals(Certificates.NODE)) {
      throw CommandFailed.usage(
          "'" + name + "' is not a valid user name",
          "use letters, digits, '.', '_', '@' and '-', and neither 'ca' nor 'node'");
    }
    make(name, "-ext", "eku=clientAuth");
  }

  private void make(String name, String... extensions) {
    List<String> arguments = new ArrayList<>(List.of("-signer", AUTHORITY));
    arguments.addAll(List.of(extensions));
    keytool(name, name, arguments.toArray(String[]::new));
    write(name, true);
  }

  /**
   * Copies the key store, if it exists, to the draft that keytool then rewrites in place. The copy
   * lacks the alias, because keytool refuses to overwrite a key pair.
   */
  private void prepareDraft(String alias) {
    try {
      Files.deleteIfExists(draft());
      if (Files.exists(store())) {
        KeyStore store = load();
        store.deleteEntry(alias);
        try (OutputStream out = Files.newOutputStream(Files.createFile(draft(), ownerOnly()))) {
          store.store(out, PASSWORD.toCharArray());
        }
      }
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot read the CA key store", e);
    }
  }

  private void commitDraft() {
    try {
      DurableFiles.replace(store(), Files.readAllBytes(draft()), ownerOnly());
      Files.delete(draft());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + store(), e);
    }
  }

  private Path draft() {
    return directory.resolve(AUTHORITY + ".p12.draft");
  }

  private KeyStore load() throws IOException, GeneralSecurityException {
    try (InputStream stored = Files.newInputStream(store())) {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(stored, PASSWORD.toCharArray());
      return store;
    }
  }

  private static boolean isAddress(String host) {
    return host.matches("[0-9.]+") || host.contains(":");
  }

  private Path store() {
    return directory.resolve(AUTHORITY + ".p12");
  }

  private void keytool(String alias, String commonName, String... more) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                alias,
                "-dname",
                "CN=" + commonName,
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1",
                "-validity",
                Integer.toString(DAYS),
                "-storetype",
                "PKCS12",
                "-keystore",
                draft().toString(),
                "-storepass",
                PASSWORD));
    command.addAll(List.of(more));
    prepareDraft(alias);
    run(command);
    commitDraft();
  }

  private static void run(List<String> command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      String keytoolOutput;
      try (InputStream output = process.getInputStream()) {
        keytoolOutput = new String(output.readAllBytes(), StandardCharsets.UTF_8);
      }
      if (process.waitFor() != 0) {
        throw CommandFailed.unavailable(
            "keytool failed to create the certificate: " + keytoolOutput.strip(), "see above");
      }
    } catch (IOException e) {
      throw CommandFailed.unavailable(
          "cannot run keytool: " + e.getMessage(), "use a complete Java runtime");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandFailed.unavailable("interrupted", "run it again");
    }
  }

  private void write(String name, boolean withKey) {
    try {
      KeyStore store = load();
      var text = new StringBuilder();
      for (Certificate each : withKey ? store.getCertificateChain(name) : own(store, name)) {
        text.append(pem("CERTIFICATE", each.getEncoded()));
      }
      if (withKey) {
        // The certificate marks the pair as complete, so it must never accompany another key.
        DurableFiles.delete(certificate(name));
        Key key = store.getKey(name, PASSWORD.toCharArray());
        byte[] encoded = pem("PRIVATE KEY", key.getEncoded()).getBytes(StandardCharsets.UTF_8);
        DurableFiles.replace(key(name), encoded, ownerOnly());
      }
      DurableFiles.replace(certificate(name), text.toString().getBytes(StandardCharsets.UTF_8));
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot export the certificate from the key store", e);
    }
  }

  private static Certificate[] own(KeyStore store, String name) throws GeneralSecurityException {
    return new Certificate[] {store.getCertificate(name)};
  }

  private FileAttribute<?>[] ownerOnly() {
    return directory.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(OWNER_ONLY)}
        : new FileAttribute<?>[0];
  }

  private static String pem(String kind, byte[] bytes) {
    String text = Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(bytes);
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(kind, text, kind);
  }
}
