package io.capstan.transport;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.UnrecoverableKeyException;
import java.util.List;
import java.util.stream.Stream;

/** The password of an encrypted key or key store, which is the first line of a file. Immutable. */
final class KeyPassword {
  static final KeyPassword NONE =
      new KeyPassword(
          List.of(""),
          "the file is encrypted; put its password in a file, and name that file with"
              + " tls-key-password-file");

  private final List<String> candidates;
  private final String failure;

  /** An operation that throws {@link UnrecoverableKeyException} if the password is wrong. */
  interface Decryption<T> {
    T with(String password) throws GeneralSecurityException, IOException;
  }

  private KeyPassword(List<String> candidates, String failure) {
    this.candidates = candidates;
    this.failure = failure;
  }

  static KeyPassword of(Path file, ByteString contents) {
    String line = SecretFiles.decode(contents).lines().findFirst().orElse("");
    // OpenSSL's "file:" keeps a byte-order mark and a carriage return in the password.
    String verbatim = contents.toStringUtf8().split("\n", 2)[0];
    return new KeyPassword(
        Stream.of(line, verbatim, "").distinct().toList(),
        "the password in " + file + " does not decrypt this file; correct the password");
  }

  <T> T decrypt(Path file, Decryption<T> decryption) throws GeneralSecurityException, IOException {
    for (String candidate : candidates) {
      try {
        return decryption.with(candidate);
      } catch (UnrecoverableKeyException wrongPassword) {
        // Try the next candidate.
      }
    }
    throw new CertificateFileException(file, failure);
  }
}
