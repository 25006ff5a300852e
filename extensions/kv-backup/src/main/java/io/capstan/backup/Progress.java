package io.capstan.backup;

import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.v1.Store;

/** The terminal progress display of a backup. Not thread-safe. */
final class Progress implements BackupRun.Watcher, AutoCloseable {
  private static final int PERCENT = 100;

  private final Terminal terminal;
  private final ProgressLine line;
  private String what = "";
  private long total;
  private long done;

  Progress(Terminal terminal) {
    this.terminal = terminal;
    this.line = new ProgressLine(terminal);
  }

  @Override
  public void copies(String node, Store store, int files, long bytes) {
    begin(
        "%s rows of %s".formatted(store == Store.STORE_STRONG ? "STRONG" : "EVENTUAL", node),
        bytes);
  }

  /** Starts a new task of the given size. */
  void begin(String name, long bytes) {
    what = name;
    total = bytes;
    done = 0;
    copied(0);
  }

  @Override
  public void copied(long bytes) {
    done += bytes;
    line.show(
        "%3d%%  %s, %s"
            .formatted(PERCENT * done / Math.max(1, total), what, ByteSizes.text(total)));
  }

  @Override
  public void waits(String node, String reason) {
    line.show("waiting for " + node + ": " + reason);
  }

  @Override
  public void lost(String node, String reason) {
    line.close();
    terminal.warn(node + " is skipped; other nodes have its STRONG rows: " + reason);
  }

  @Override
  public void close() {
    line.close();
  }

  @Override
  public void warn(String message) {
    terminal.warn(message);
  }
}
