package io.capstan.faults;

import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;

/**
 * A ticker that is ahead of the system's by the number of milliseconds in a file, which is reread
 * every {@value WatchedFile#LOOK_MILLIS} ms. The ticker is monotonic, so a smaller number is
 * ignored.
 *
 * <p>The offset is written to a sibling file with the suffix {@code .seen} once a caller has
 * observed it.
 *
 * <p>Thread-safe.
 */
final class JumpingTicker implements Ticker {
  private final Ticker machine;
  private final WatchedFile<Long> file;
  private final Path evidence;
  // Guarded by this.
  private long aheadMillis;

  /**
   * Creates a ticker and reads its initial offset.
   *
   * @throws IllegalStateException if the file's content is not a number
   */
  JumpingTicker(Ticker machine, Path file) {
    this.machine = machine;
    this.file = new WatchedFile<>(machine, file, text -> text.isEmpty() ? 0 : Long.parseLong(text));
    this.evidence = file.resolveSibling(file.getFileName() + ".seen");
    this.aheadMillis = this.file.value();
    writeSeen(aheadMillis);
  }

  @Override
  public long nanos() {
    return machine.nanos() + Duration.ofMillis(ahead()).toNanos();
  }

  private synchronized long ahead() {
    long now = file.value();
    if (now > aheadMillis) {
      aheadMillis = now;
      writeSeen(now);
    }
    return aheadMillis;
  }

  private void writeSeen(long millis) {
    Path written = evidence.resolveSibling(evidence.getFileName() + ".tmp");
    try {
      Files.writeString(written, Long.toString(millis));
      Files.move(written, evidence, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
