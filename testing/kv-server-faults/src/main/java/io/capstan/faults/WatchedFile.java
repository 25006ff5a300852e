package io.capstan.faults;

import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;

/** The parsed content of a file, which is reread every {@value #LOOK_MILLIS} ms. Thread-safe. */
final class WatchedFile<T> {
  static final long LOOK_MILLIS = 20;

  private final Ticker ticker;
  private final Path file;
  private final Function<String, T> parser;
  // Guarded by this.
  private long readAtNanos;
  private T value;

  /**
   * Reads the file for the first time.
   *
   * @param parser parses the content without surrounding whitespace, or the empty string if the
   *     file is missing; throws {@link IllegalArgumentException} for invalid content
   * @throws IllegalStateException if the content is invalid
   */
  WatchedFile(Ticker ticker, Path file, Function<String, T> parser) {
    this.ticker = ticker;
    this.file = file;
    this.parser = parser;
    this.readAtNanos = ticker.nanos();
    this.value = read();
  }

  /** Returns the current value, rereading the file if the interval has elapsed. */
  synchronized T value() {
    long now = ticker.nanos();
    if (now - readAtNanos >= Duration.ofMillis(LOOK_MILLIS).toNanos()) {
      readAtNanos = now;
      value = read();
    }
    return value;
  }

  private T read() {
    try {
      return parser.apply(Files.exists(file) ? Files.readString(file).strip() : "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException(file + " cannot be parsed: " + e.getMessage(), e);
    }
  }
}
