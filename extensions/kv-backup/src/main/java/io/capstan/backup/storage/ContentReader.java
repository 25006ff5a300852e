package io.capstan.backup.storage;

import io.capstan.util.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;

/** A consumer of a file's content. It is called again, from the start, if a download is retried. */
@FunctionalInterface
public interface ContentReader<T> {
  T read(InputStream content) throws IOException;

  /** Returns a reader that computes the SHA-256 hash in hexadecimal. */
  static ContentReader<String> sha256() {
    return content -> {
      MessageDigest hash = Sha256.begin();
      byte[] buffer = new byte[1 << 20];
      for (int read = content.read(buffer); read >= 0; read = content.read(buffer)) {
        hash.update(buffer, 0, read);
      }
      return HexFormat.of().formatHex(hash.digest());
    };
  }
}
