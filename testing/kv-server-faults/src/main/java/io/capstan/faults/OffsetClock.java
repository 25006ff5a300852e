package io.capstan.faults;

import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A wall clock that is offset by the number of milliseconds in a file. A positive offset puts the
 * clock ahead, and a missing file means no offset. The file is reread every {@value
 * WatchedFile#LOOK_MILLIS} ms. Thread-safe.
 */
public final class OffsetClock implements InstantSource {
  private final InstantSource machine;
  private final WatchedFile<Long> offsetMillis;

  /**
   * Creates a clock and reads its initial offset.
   *
   * @param machine the underlying clock
   * @throws IllegalStateException if the file's content is not a number
   */
  public OffsetClock(InstantSource machine, Ticker ticker, Path file) {
    this.machine = machine;
    this.offsetMillis =
        new WatchedFile<>(ticker, file, text -> text.isEmpty() ? 0 : Long.parseLong(text));
  }

  /** Writes an offset to the file atomically. Clocks that use it jump when they next read it. */
  public static void set(Path file, Duration offset) throws IOException {
    Path written = Files.createTempFile(file.toAbsolutePath().getParent(), "offset", ".tmp");
    Files.writeString(written, Long.toString(offset.toMillis()));
    Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public Instant instant() {
    return machine.instant().plusMillis(offsetMillis.value());
  }
}
