package io.capstan.jepsen.e2e;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * A small tmpfs that tests can fill. Mounting it requires root.
 *
 * @param root the mount point
 */
record SmallDisk(Path root) implements AutoCloseable {
  private static final byte[] CHUNK = new byte[64 << 10];

  /** Mounts the file system, or returns empty if this process is not permitted to. */
  static Optional<SmallDisk> mount(Path root, int mebibytes) throws IOException {
    Files.createDirectories(root);
    boolean mounted =
        succeeds("mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", root.toString());
    return mounted ? Optional.of(new SmallDisk(root)) : Optional.empty();
  }

  long freeBytes() throws IOException {
    return Files.getFileStore(root).getUsableSpace();
  }

  /** Grows a filler file until at most {@code leftBytes} are free. */
  void fill(long leftBytes) throws IOException {
    try (OutputStream file =
        Files.newOutputStream(filler(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (long free = freeBytes(); free > leftBytes; free = freeBytes()) {
        file.write(CHUNK, 0, (int) Math.min(CHUNK.length, free - leftBytes));
      }
    }
  }

  /** Deletes the filler file. */
  void empty() throws IOException {
    Files.delete(filler());
  }

  /** Unmounts the file system, even if it is still in use. */
  @Override
  public void close() throws IOException {
    boolean unused = succeeds("umount", "-l", root.toString());
  }

  private Path filler() {
    return root.resolve("filler");
  }

  private static boolean succeeds(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getInputStream().transferTo(System.out);
    try {
      return process.waitFor() == 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for " + command[0], e);
    }
  }
}
