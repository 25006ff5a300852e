package io.capstan.faults;

import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.function.LongConsumer;

/**
 * A disk whose condition is read from a file ({@link DiskCondition#parse}) every {@value
 * WatchedFile#LOOK_MILLIS} ms.
 *
 * <p>A sibling file with the suffix {@code .hits} holds the condition as of the disk's last use,
 * and the number of writes and syncs that it has failed or delayed: {@code full 3}, {@code slow 200
 * 17}, {@code well 0}. That file is written when the condition changes, on the first hit, and then
 * at most once per second.
 *
 * <p>Thread-safe. {@link #sync} blocks on a slow disk.
 */
final class FaultyDisk {
  private static final long REPORT_NANOS = Duration.ofSeconds(1).toNanos();

  private final Ticker ticker;
  private final WatchedFile<DiskCondition> file;
  private final Path evidence;
  private final LongConsumer pause;
  // Guarded by this.
  private DiskCondition last;
  private long hits;
  private long reportedAtNanos;

  /**
   * Creates a disk and reads its initial condition.
   *
   * @param pause sleeps for the given number of milliseconds
   * @throws IllegalStateException if the file's content is invalid
   */
  FaultyDisk(Ticker ticker, Path file, LongConsumer pause) {
    this.ticker = ticker;
    this.file = new WatchedFile<>(ticker, file, DiskCondition::parse);
    this.evidence = file.resolveSibling(file.getFileName() + ".hits");
    this.pause = pause;
    this.last = this.file.value();
    writeHits();
  }

  /**
   * Applies the condition before a write.
   *
   * @throws IOException if the disk is full
   */
  void write() throws IOException {
    if (condition().kind() == DiskCondition.Kind.FULL) {
      recordHit();
      throw new IOException("No space left on device");
    }
  }

  /**
   * Applies the condition before a sync.
   *
   * @throws IOException if syncs fail or the disk is full
   */
  void sync() throws IOException {
    write();
    DiskCondition condition = condition();
    if (condition.kind() == DiskCondition.Kind.FSYNC_FAILS) {
      recordHit();
      throw new IOException("Input/output error");
    }
    if (condition.kind() == DiskCondition.Kind.SLOW) {
      recordHit();
      pause.accept(condition.slowMillis());
    }
  }

  /** Returns the free space to report, given the actual one. This does not count as a hit. */
  long usable(long bytes) {
    return condition().kind() == DiskCondition.Kind.FULL ? 0 : bytes;
  }

  private synchronized DiskCondition condition() {
    DiskCondition now = file.value();
    if (!now.equals(last)) {
      last = now;
      hits = 0;
      writeHits();
    }
    return now;
  }

  private synchronized void recordHit() {
    hits++;
    if (hits == 1 || ticker.nanos() - reportedAtNanos >= REPORT_NANOS) {
      writeHits();
    }
  }

  private synchronized void writeHits() {
    reportedAtNanos = ticker.nanos();
    Path written = evidence.resolveSibling(evidence.getFileName() + ".tmp");
    try {
      Files.writeString(written, last + " " + hits);
      Files.move(written, evidence, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
