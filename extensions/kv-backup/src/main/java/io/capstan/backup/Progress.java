package io.capstan.backup;

import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Store;
import java.time.Duration;
import java.util.Locale;

/** The terminal progress display of a backup or restore. Thread-safe. */
final class Progress implements BackupRun.Watcher, AutoCloseable {
  private static final int PERCENT = 100;
  private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final Terminal terminal;
  private final ProgressLine line;
  private final Ticker ticker;
  private final boolean logs;
  private String what = "";
  private long total;
  private long done;
  private long skipped;
  private long startNanos;
  private long loggedNanos;

  Progress(Terminal terminal) {
    this(terminal, Ticker.system(), false);
  }

  private Progress(Terminal terminal, Ticker ticker, boolean logs) {
    this.logs = logs;
    this.loggedNanos = ticker.nanos();
    this.ticker = ticker;
    this.terminal = terminal;
    this.line = new ProgressLine(terminal);
  }

  /** Returns a display that prints a line every ten seconds if there is no terminal. */
  static Progress logging(Terminal terminal, Ticker ticker) {
    return new Progress(terminal, ticker, !terminal.interactive().err());
  }

  @Override
  public synchronized void copies(String node, Store store, long bytes) {
    begin(
        "%s rows of %s".formatted(store == Store.STORE_STRONG ? "STRONG" : "EVENTUAL", node),
        bytes);
  }

  /** Starts a new task of the given size. */
  synchronized void begin(String name, long bytes) {
    what = name;
    total = bytes;
    done = 0;
    skipped = 0;
    startNanos = ticker.nanos();
    copied(0);
  }

  @Override
  public synchronized void copied(long bytes) {
    done = Math.min(total, done + bytes);
    show(
        "%3d%%  %s, %s%s"
            .formatted(
                PERCENT * done / Math.max(1, total), what, ByteSizes.text(total), timeLeft()));
  }

  private void show(String text) {
    line.show(text);
    if (logs && ticker.nanos() - loggedNanos >= LOG_INTERVAL_NANOS) {
      loggedNanos = ticker.nanos();
      terminal.say(text);
    }
  }

  /** Counts the work of an earlier command, which says nothing about the current rate. */
  synchronized void skip(long bytes) {
    skipped += bytes;
    copied(bytes);
  }

  private String timeLeft() {
    double seconds = (ticker.nanos() - startNanos) / 1e9;
    if (seconds < 1 || done <= skipped) {
      return "";
    }
    Duration left =
        Duration.ofSeconds((long) Math.ceil(seconds * (total - done) / (done - skipped)));
    return String.format(
        Locale.ROOT,
        ", ETA %d:%02d:%02d",
        left.toHours(),
        left.toMinutesPart(),
        left.toSecondsPart());
  }

  @Override
  public synchronized void waits(String node, String reason) {
    line.show("waiting for " + node + ": " + reason);
  }

  @Override
  public synchronized void lost(String node, String reason) {
    line.close();
    terminal.warn(node + " is skipped; other nodes have its STRONG rows: " + reason);
  }

  @Override
  public synchronized void close() {
    line.close();
  }

  @Override
  public synchronized void warn(String message) {
    line.close();
    terminal.warn(message);
  }
}
