package io.capstan.backup;

import io.capstan.client.NodeCheckpoint;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.v1.CheckpointFile;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Periodic empty reads of checkpoints, which nodes would release after a minute without reads. */
final class Keepalive implements AutoCloseable {
  private static final long INTERVAL_SECONDS = 15;

  private final ScheduledExecutorService timer = Threads.scheduler("backup-keepalive");

  /** Keeps a checkpoint until it is released or this object is closed. */
  void add(NodeCheckpoint checkpoint) {
    var unused =
        timer.scheduleWithFixedDelay(
            () -> read(checkpoint), INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  private static void read(NodeCheckpoint checkpoint) {
    CheckpointFile any = checkpoint.files().get(0);
    Futures.ignoreFailure(checkpoint.read(any.getName(), any.getSize()));
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
