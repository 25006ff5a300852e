package io.capstan.faults;

import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;

/**
 * Elapsed time that is ahead of the machine's by as many milliseconds as a file says, which is
 * looked at again every {@value WatchedFile#LOOK_MILLIS} ms. It never goes back: a smaller number
 * changes nothing.
 *
 * <p>Beside the file, in one of the same name and {@code .seen}, is the number by which it is
 * ahead, written when somebody has read the time so.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class JumpingTicker implements Ticker {
  private final Ticker machine;
  private final WatchedFile<Long> file;
  private final Path evidence;
  // Guarded by this.
  private long aheadMillis;

  /**
   * A ticker that has looked once.
   *
   * @throws IllegalStateException when the file has anything but a number
   */
  JumpingTicker(Ticker machine, Path file) {
    this.machine = machine;
    this.file = new WatchedFile<>(machine, file, text -> text.isEmpty() ? 0 : Long.parseLong(text));
    this.evidence = file.resolveSibling(file.getFileName() + ".seen");
    this.aheadMillis = this.file.value();
    tell(aheadMillis);
  }

  @Override
  public long nanos() {
    return machine.nanos() + Duration.ofMillis(ahead()).toNanos();
  }

  private synchronized long ahead() {
    long now = file.value();
    if (now > aheadMillis) {
      aheadMillis = now;
      tell(now);
    }
    return aheadMillis;
  }

  private void tell(long millis) {
    Path written = evidence.resolveSibling(evidence.getFileName() + ".tmp");
    try {
      Files.writeString(written, Long.toString(millis));
      Files.move(written, evidence, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
