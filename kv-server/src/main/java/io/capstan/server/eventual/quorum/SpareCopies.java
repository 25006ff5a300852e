package io.capstan.server.eventual.quorum;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Sweeper;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The copies of writes at quorum ONE that no acknowledgment waits for (quorums.md Q2). During a
 * burst they are sent once per interval, so that each peer receives one frame and syncs once.
 *
 * <p>Only quick acknowledgments by the local replica sustain a burst. If its disk is slow or hangs,
 * copies are thus soon sent at once again. Thread-safe.
 */
final class SpareCopies implements AutoCloseable {
  private static final long INTERVAL_MILLIS = 20;

  /** The latency of a local write above which a peer may well be faster. */
  static final long QUICK_NANOS = 5_000_000;

  /** The local acknowledgments per interval that begin a burst. One sustains it. */
  static final int BURST_WRITES = 2;

  /** The footprint from which sharing a frame saves little. */
  static final long HELD_BYTES_MAX = 256 << 10;

  private final Sweeper sweeper;

  // Guarded by this.
  private List<Runnable> held = new ArrayList<>();
  private int acknowledged;
  private boolean isClosed;

  // Written under the monitor.
  private volatile boolean isBurst;
  private volatile long heldBytes;

  SpareCopies(ScheduledExecutorService timers) {
    sweeper = new Sweeper(timers, INTERVAL_MILLIS, () -> isBurst, this::endInterval);
  }

  /** Sends a copy, whose footprint must be positive, now or at the end of the interval. */
  void send(long bytes, Runnable copy) {
    if (!hold(bytes, copy)) {
      copy.run();
    } else if (heldBytes >= HELD_BYTES_MAX) {
      release();
    }
  }

  private synchronized boolean hold(long bytes, Runnable copy) {
    if (isBurst) {
      held.add(copy);
      heldBytes += bytes;
    }
    return isBurst;
  }

  /** Records that the local replica was the first to store a write. */
  synchronized void acknowledgedLocally(long latencyNanos) {
    if (latencyNanos <= QUICK_NANOS) {
      acknowledged++;
      sweeper.soon();
    }
  }

  /** Sends the copies that are held. */
  void release() {
    if (heldBytes > 0) {
      Flushes.after(() -> take().forEach(Runnable::run));
    }
  }

  private synchronized List<Runnable> take() {
    List<Runnable> taken = held;
    held = new ArrayList<>();
    heldBytes = 0;
    return taken;
  }

  private void endInterval() {
    synchronized (this) {
      isBurst = acknowledged >= (isBurst ? 1 : BURST_WRITES) && !isClosed;
      acknowledged = 0;
    }
    release();
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    endInterval();
  }
}
