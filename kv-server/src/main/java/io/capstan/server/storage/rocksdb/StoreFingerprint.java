package io.capstan.server.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.stream.Stream;

/**
 * A hash that identifies the content of a closed RocksDB store. That content is determined by the
 * manifest, which lists the immutable table files with their unique ids, and by the write-ahead
 * log. Both are hashed in full. Table files contribute their size and modification time, so that
 * one that was altered or replaced by hand is noticed too.
 */
public final class StoreFingerprint {
  private StoreFingerprint() {}

  public static byte[] of(Path directory) throws IOException {
    MessageDigest hash = Sha256.begin();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.sorted().toList()) {
        hash.update(describe(file).getBytes(UTF_8));
      }
    }
    return hash.digest();
  }

  private static String describe(Path file) throws IOException {
    String name = String.valueOf(file.getFileName());
    if (name.endsWith(".sst") || name.endsWith(".blob")) {
      return name
          + " "
          + Files.size(file)
          + " "
          + Files.getLastModifiedTime(file).toMillis()
          + "\n";
    }
    return name.equals("CURRENT") || name.startsWith("MANIFEST-") || name.endsWith(".log")
        ? name + " " + Sha256.hex(file) + "\n"
        : "";
  }
}
