package io.capstan.util;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Objects;
import java.util.Set;

/**
 * File operations whose effect survives a power failure once they return. That takes two syncs: a
 * file's content must be synced before the file gets its name, and the name by a sync of its
 * directory. Callers must not change one path concurrently.
 */
public final class DurableFiles {
  private DurableFiles() {}

  /**
   * Creates or replaces a file atomically, by way of {@code NAME.tmp} in the same directory.
   *
   * @param attributes the attributes of the new file, such as its permissions
   */
  public static void replace(Path file, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    replace(file, file.resolveSibling(file.getFileName() + ".tmp"), content, attributes);
  }

  /** Creates or replaces a file atomically, by way of the given file in the same directory. */
  public static void replace(
      Path file, Path temporary, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    FileChannel channel =
        FileChannel.open(temporary, Set.of(CREATE, WRITE, TRUNCATE_EXISTING), attributes);
    try {
      try (channel) {
        ByteBuffer remaining = ByteBuffer.wrap(content);
        while (remaining.hasRemaining()) {
          channel.write(remaining);
        }
        channel.force(true);
      }
      rename(temporary, file);
    } catch (IOException e) {
      var unused = temporary.toFile().delete(); // it may be what has filled the disk
      throw e;
    }
  }

  /** Renames a file whose content is already synced, and atomically replaces any existing one. */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    syncDirectoryOf(to);
  }

  /** Deletes a file, if it exists. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      syncDirectoryOf(file);
    }
  }

  /**
   * Creates a directory and its missing parents.
   *
   * @param attributes apply only to the directory itself, because other users may share its parents
   */
  public static void createDirectories(Path directory, FileAttribute<?>... attributes)
      throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null && !Files.isDirectory(directory)) {
      if (!Files.exists(parent)) {
        createDirectories(parent);
      }
      Files.createDirectories(directory, attributes);
      syncDirectory(parent);
    }
  }

  /** Syncs the content and the name of a file that was written in place. */
  public static void sync(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, WRITE)) {
      channel.force(true);
    }
    syncDirectoryOf(file);
  }

  /** Makes the creation, renaming or deletion of a file durable. */
  public static void syncDirectoryOf(Path file) throws IOException {
    syncDirectory(file.resolveSibling("."));
  }

  /**
   * Makes a directory's entries durable. Does nothing where that is impossible: on Windows, without
   * permission to read the directory, and on some network file systems. An I/O error is thrown.
   */
  public static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    } catch (IOException e) {
      if (!(e instanceof AccessDeniedException) && !meansUnsupported(e)) {
        throw e;
      }
    }
  }

  /**
   * Returns true if a sync failed with EINVAL or ENOTSUP. Java reports only the error's text, which
   * may be translated, so it is also compared with that of a device that supports no sync.
   */
  private static boolean meansUnsupported(IOException failure) {
    String text = Objects.requireNonNullElse(failure.getMessage(), "");
    try (FileChannel device = FileChannel.open(Path.of("/dev/null"))) {
      device.force(true);
    } catch (IOException unsupported) {
      if (text.equals(unsupported.getMessage())) {
        return true;
      }
    }
    return text.startsWith("Invalid argument") || text.startsWith("Operation not supported");
  }
}
