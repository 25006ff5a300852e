package io.capstan.backup;

import io.capstan.server.storage.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;

/** Helpers for the SHA-256 hashes that name backup files. */
final class Hashes {
  private static final int BUFFER_BYTES = 1 << 20;

  private Hashes() {}

  static String hex(byte[] hash) {
    return HexFormat.of().formatHex(hash);
  }

  /** Returns the hash of a file's content in hexadecimal. */
  static String ofFile(Path file) throws IOException {
    MessageDigest hash = Sha256.begin();
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(file)) {
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        hash.update(buffer, 0, read);
      }
    }
    return hex(hash.digest());
  }
}
