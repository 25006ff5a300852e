package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.StoreException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loader of RocksDB's native library (17 MB), which must be unpacked from its jar first.
 *
 * <p>A node keeps the library in its own directory, so that it is unpacked once. The temporary
 * directory is the fallback, for instance if the node's disk is full or mounted {@code noexec}.
 * {@code ROCKSDB_SHAREDLIB_DIR} overrides both. Thread-safe.
 */
public final class RocksLibrary {
  private static final Logger LOG = LoggerFactory.getLogger(RocksLibrary.class);
  private static final int BUFFER_BYTES = 1 << 18;
  private static @Nullable Path cacheDirectory;
  private static boolean loaded;
  private static boolean cacheWriteFailed;

  private RocksLibrary() {}

  /** Sets the directory in which {@link #load} keeps the library. Writes nothing yet. */
  public static synchronized void keepIn(Path directory) {
    cacheDirectory = directory;
  }

  /**
   * Loads the library, unless it is loaded.
   *
   * @throws StoreException if no directory can be used
   */
  public static synchronized void load() {
    if (loaded || (cacheDirectory != null && !isOverridden() && loadFrom(cacheDirectory))) {
      loaded = true;
      return;
    }
    try {
      if (!isOverridden()) {
        loadFromTemporaryFile();
      }
      RocksDB.loadLibrary();
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      String message =
          "Cannot load RocksDB's native library (%s). Set ROCKSDB_SHAREDLIB_DIR to a writable directory that is not mounted noexec."
              .formatted(e.getMessage());
      // A full disk may have room again at the next start.
      throw cacheWriteFailed || (e + " " + e.getCause()).contains("No space left")
          ? new StoreException(message, e)
          : new NativeLibraryException(message, e);
    }
    loaded = true;
  }

  private static boolean loadFrom(Path directory) {
    try {
      var unused = unpack(directory);
      RocksDB.loadLibrary(List.of(directory.toAbsolutePath().toString()));
      return true;
    } catch (IOException | UnsatisfiedLinkError e) {
      cacheWriteFailed = e instanceof IOException;
      LOG.info(
          "Cannot load RocksDB's library from {}; using the temporary directory: {}",
          directory,
          e.toString());
      return false;
    }
  }

  private static boolean isOverridden() {
    String chosen = System.getenv("ROCKSDB_SHAREDLIB_DIR");
    return chosen != null && !chosen.isEmpty();
  }

  /** Returns the library file in a directory, first replacing it unless it matches the jar's. */
  static Path unpack(Path directory) throws IOException {
    URL packed = RocksDB.class.getResource("/" + Environment.getJniLibraryFileName("rocksdb"));
    if (packed == null || !(packed.openConnection() instanceof JarURLConnection jar)) {
      throw new IOException("RocksDB's jar has no library for this platform");
    }
    // RocksDB.loadLibrary(List) looks for this name, which differs from the name in the jar.
    Path file = directory.resolve(Environment.getJniLibraryFileName("rocksdbjni"));
    if (Files.isRegularFile(file) && checksum(file) == jar.getJarEntry().getCrc()) {
      return file;
    }
    // No sync is needed: the next start detects a torn file by its checksum.
    Path partial = Files.createDirectories(directory).resolve("partial");
    try (InputStream bytes = jar.getInputStream()) {
      try (OutputStream copy =
          new BufferedOutputStream(Files.newOutputStream(partial), BUFFER_BYTES)) {
        bytes.transferTo(copy);
      }
      return Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private static long checksum(Path file) throws IOException {
    CRC32 crc = new CRC32();
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream bytes = Files.newInputStream(file)) {
      for (int read = bytes.read(buffer); read >= 0; read = bytes.read(buffer)) {
        crc.update(buffer, 0, read);
      }
    }
    return crc.getValue();
  }

  /**
   * Loads the library from a temporary file and deletes the file immediately. RocksDB would delete
   * it only at exit, which leaks it if the process is killed.
   */
  private static void loadFromTemporaryFile() throws IOException {
    Path directory = Files.createTempDirectory("capstan-rocksdb");
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
    } finally {
      remove(directory);
    }
  }

  private static void remove(Path directory) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Files.delete(file);
      }
      Files.delete(directory);
    } catch (IOException e) {
      LOG.warn("Cannot delete the temporary copy of RocksDB's library in {}", directory, e);
    }
  }
}
