package io.capstan.server.storage.files;

import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A monitor of free disk space that decides whether writes are allowed.
 *
 * <p>Writes are rejected when free space falls below the reserve, and allowed again when it exceeds
 * the reserve by 1% of the disk. This hysteresis keeps a nearly full node from flapping with every
 * compaction. A failed measurement leaves the state unchanged; writes to a broken disk fail anyway.
 * Thread-safe; {@link #writesAllowed} is a single volatile read.
 */
public final class DiskGuard implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskGuard.class);
  private static final int RECOVERY_DIVISOR = 100;
  private static final long IDLE_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private final FileOps files;
  private final Path path;
  private final DiskReserve reserve;
  private final ScheduledFuture<?> checks;
  private final Sweeper backgroundCheck;
  private final Ticker ticker;
  private final long intervalNanos;
  private final AtomicLong admissionCheckNanos;

  private final AtomicBoolean measuring = new AtomicBoolean();
  private volatile boolean writesAllowed = true;
  private volatile long usableBytes;
  private volatile long totalBytes;

  /**
   * Measures the disk immediately, and then before writes and about once per second.
   *
   * @param path any path on the disk to monitor
   * @param interval the time between measurements while writes arrive
   * @param scheduler runs the checks, which may wait for the disk
   */
  public DiskGuard(
      FileOps files,
      Path path,
      DiskReserve reserve,
      Duration interval,
      Ticker ticker,
      ScheduledExecutorService scheduler) {
    this.files = files;
    this.path = path;
    this.reserve = reserve;
    this.backgroundCheck = new Sweeper(scheduler, 0, () -> false, this::check);
    this.ticker = ticker;
    this.intervalNanos = interval.toNanos();
    this.admissionCheckNanos = new AtomicLong(ticker.nanos());
    check();
    long nanos = Math.max(intervalNanos, IDLE_INTERVAL_NANOS);
    checks = scheduler.scheduleWithFixedDelay(this::check, nanos, nanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Returns whether a write is allowed. One caller per interval measures the disk first, or has it
   * measured if it must not block.
   */
  public boolean admitsWrite() {
    long last = admissionCheckNanos.get();
    long now = ticker.nanos();
    if (now - last >= intervalNanos && admissionCheckNanos.compareAndSet(last, now)) {
      checkSoon();
    }
    return writesAllowed;
  }

  private void checkSoon() {
    if (Threads.mayBlock()) {
      check();
    } else {
      backgroundCheck.soon();
    }
  }

  /** Returns whether writes were allowed at the last check. */
  public boolean writesAllowed() {
    return writesAllowed;
  }

  /** Returns true if twice the reserve is free, so that deferrable work may use more space. */
  public boolean hasPlenty() {
    return writesAllowed && usableBytes >= 2 * reserve.of(totalBytes);
  }

  /** Returns true if half of the reserve was free at the last check. */
  public boolean hasHalfOfReserve() {
    return 2 * usableBytes >= reserve.of(totalBytes);
  }

  /** Returns the free bytes beyond the reserve at the last check, which may be negative. */
  public long spareBytes() {
    return usableBytes - reserve.of(totalBytes);
  }

  /** Returns the free bytes at the last check. */
  public long usableBytes() {
    return usableBytes;
  }

  /** Returns the disk's capacity in bytes at the last check, or 0 if it could not be measured. */
  public long totalBytes() {
    return totalBytes;
  }

  /** Returns the error message for a rejected write. */
  public String refusal() {
    return "the disk of this node has %d of %d bytes free, below the reserve of %d; free some space"
        .formatted(usableBytes, totalBytes, reserve.of(totalBytes));
  }

  @Override
  public void close() {
    checks.cancel(false);
  }

  /** Skips the measurement if one is running, so that a hung disk blocks at most one thread. */
  private void check() {
    if (!measuring.compareAndSet(false, true)) {
      return;
    }
    try {
      long usable = files.usableBytes(path);
      long total = files.totalBytes(path);
      usableBytes = usable;
      totalBytes = total;
      decide(isAllowed(usable, total));
    } catch (IOException e) {
      LOG.warn("The free space of {} cannot be measured", path, e);
    } finally {
      measuring.set(false);
    }
  }

  private boolean isAllowed(long usable, long total) {
    long reserved = reserve.of(total);
    return writesAllowed
        ? usable >= reserved
        : total == 0 || usable > reserved + total / RECOVERY_DIVISOR;
  }

  private void decide(boolean allowed) {
    if (allowed == writesAllowed) {
      return;
    }
    writesAllowed = allowed;
    if (allowed) {
      LOG.info("Writes are allowed again: {} of {} bytes free", usableBytes, totalBytes);
    } else {
      LOG.error("Writes are refused: {}", refusal());
    }
  }
}
