package io.capstan.server.strong.raft.host;

import io.capstan.runtime.Threads;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small synced write, which gives {@link DiskStalls} an operation to time on a node that is idle
 * or has stepped aside. At most one runs at a time. Thread-safe; never blocks.
 */
final class DiskProbe implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);

  private final Path path;
  private final LogDisk hook;
  private final DiskStalls.Writer writer;
  private final ExecutorService thread = Threads.fixed("capstan-disk-probe", 1);
  private final AtomicBoolean running = new AtomicBoolean();

  // Confined to the thread.
  private @Nullable FileChannel file;

  DiskProbe(Path directory, ReplicaRuntime runtime) {
    this.path = directory.resolve("probe");
    this.hook = runtime.logDisk();
    this.writer = runtime.diskStalls().writer();
  }

  synchronized void start() {
    if (!thread.isShutdown() && running.compareAndSet(false, true)) {
      thread.execute(this::write);
    }
  }

  private void write() {
    writer.begin();
    try {
      hook.beforeSync();
      if (file == null) { // on Unix, the name is removed at once
        file =
            FileChannel.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
      }
      file.write(ByteBuffer.allocate(1), 0);
      file.force(false);
    } catch (IOException | UncheckedIOException e) {
      LOG.debug("The disk probe failed", e); // not a stall; the stores handle their own errors
    } finally {
      writer.end();
      running.set(false);
    }
  }

  @Override
  public synchronized void close() {
    if (!thread.isShutdown()) {
      thread.execute(() -> IOUtils.cleanup(LOG, file));
      thread.shutdown();
    }
  }
}
