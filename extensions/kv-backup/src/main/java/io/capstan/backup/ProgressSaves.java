package io.capstan.backup;

import io.capstan.runtime.Ticker;
import java.time.Duration;

/**
 * The schedule on which a backup saves its partial manifest. Cloudflare R2 and Google Cloud Storage
 * accept only one write per second to a key. Not thread-safe.
 */
final class ProgressSaves {
  /** A save is worthwhile after copying this many bytes per byte of the manifest. */
  private static final long RATIO = 100;

  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final Duration GAP_MIN = Duration.ofSeconds(1);

  private final Ticker ticker;
  private long savedNanos;
  private long manifestBytes;
  private long unsavedBytes;

  ProgressSaves(Ticker ticker) {
    this.ticker = ticker;
    this.savedNanos = ticker.nanos() - INTERVAL.toNanos();
  }

  void copied(long bytes) {
    unsavedBytes += bytes;
  }

  void saved(long manifestBytes) {
    this.manifestBytes = manifestBytes;
    savedNanos = ticker.nanos();
    unsavedBytes = 0;
  }

  boolean isWorthwhile() {
    return unsavedBytes > RATIO * manifestBytes;
  }

  /** Returns true if a copy that is still running should save. */
  boolean isDue() {
    return isWorthwhile() && ticker.nanos() - savedNanos >= INTERVAL.toNanos();
  }

  /** Returns the time until a bucket accepts the next save. */
  Duration delay() {
    return Duration.ofNanos(Math.max(0, GAP_MIN.toNanos() - (ticker.nanos() - savedNanos)));
  }
}
