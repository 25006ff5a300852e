package io.capstan.jepsen.power;

import io.capstan.jepsen.cluster.NativeSource;
import io.capstan.runtime.Threads;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file system in the sparse file {@code ROOT.img}, mounted at {@code ROOT} through a loop device.
 * It is unmounted on close, or when this process ends for any reason; the image is kept. Only file
 * systems on that image are ever shut down or unmounted. Thread-safe.
 */
public final class LoopDisk implements AutoCloseable {
  private static final long BYTES = 8L << 30;

  private static final String UNMOUNT =
      "for loop in $(losetup --noheadings --output NAME --associated \"$1\"); do"
          + " if findmnt --source \"$loop\" >/dev/null; then umount %s \"$loop\" || exit; fi; done";

  /** The nodes may still be exiting, so the final unmount is lazy. */
  private static final String RELEASE = UNMOUNT.formatted("--lazy");

  private final DiskFormat format;
  private final Path root;
  private final Path image;
  private final Path shutDown;
  private final Thread atExit = Threads.daemon("unmount", this::release);

  /** Waits for the end of a pipe from this process, and so also notices SIGKILL. */
  private final Process watchdog;

  /** Guarded by this. */
  private boolean closed;

  private LoopDisk(DiskFormat format, Path root) throws IOException {
    this.format = format;
    this.root = root;
    this.image = Files.createFile(root.resolveSibling(root.getFileName() + ".img"));
    this.shutDown = root.resolveSibling(root.getFileName() + ".shut-down");
    this.watchdog = new Script("read end; " + RELEASE).start(image);
  }

  /** Creates and mounts an empty file system. Neither its directory nor its image may exist. */
  public static LoopDisk create(DiskFormat format, Path root) throws IOException {
    Files.createDirectories(root.toAbsolutePath().resolveSibling(""));
    LoopDisk disk = new LoopDisk(format, Files.createDirectory(root).toRealPath());
    try {
      Runtime.getRuntime().addShutdownHook(disk.atExit);
      disk.initialize();
      return disk;
    } catch (IOException | RuntimeException e) {
      disk.close();
      throw e;
    }
  }

  private synchronized void initialize() throws IOException {
    requireOpen();
    NativeSource.compile(LoopDisk.class.getResource("shut-down.c"), shutDown);
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(BYTES);
    }
    new Script(format.mkfs() + " \"$1\"").run(image);
    mount();
  }

  public Path root() {
    return root;
  }

  /** Makes everything that has been written so far durable. */
  public void sync() throws IOException {
    new Script("sync --file-system \"$1\"").run(root);
  }

  /**
   * Discards everything that has not reached the disk, and mounts the file system again. No process
   * may be using it.
   *
   * @throws IOException if another file system than this one is at its directory
   */
  public synchronized void powerOff() throws IOException {
    requireOpen();
    new Script("\"$1\" \"$2\" \"$3\"").run(shutDown, root, image);
    new Script(UNMOUNT.formatted("")).run(image);
    mount();
  }

  private void mount() throws IOException {
    // Detaching a mounted loop device makes the kernel free it at the unmount.
    new Script(
            ("loop=$(losetup --find --show \"$1\") || exit; %s \"$loop\" \"$2\"; status=$?;"
                    + " losetup --detach \"$loop\"; exit $status")
                .formatted(format.mount()))
        .run(image, root);
  }

  private void requireOpen() throws IOException {
    if (closed) {
      throw new IOException(root + " has been unmounted");
    }
  }

  private synchronized void release() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      new Script(RELEASE).run(image);
      watchdog.destroyForcibly();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unmount " + root, e);
    }
  }

  @Override
  public void close() {
    release();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException shuttingDown) {
      // The shutdown hook is running or has already run.
    }
  }
}
