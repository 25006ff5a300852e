package io.capstan.client.shell.output;

import io.capstan.client.shell.Terminal;

/** A line on standard error that is rewritten in place, only on a terminal. Not thread-safe. */
public final class ProgressLine implements AutoCloseable {
  private static final String REWRITE = "\r\033[K";

  private final Terminal terminal;
  private String shown = "";

  public ProgressLine(Terminal terminal) {
    this.terminal = terminal;
  }

  public void show(String text) {
    if (terminal.interactive().err() && !text.equals(shown)) {
      shown = text;
      terminal.err().print(REWRITE + text);
      terminal.err().flush();
    }
  }

  /** Clears the line. */
  @Override
  public void close() {
    if (!shown.isEmpty()) {
      terminal.err().print(REWRITE);
      terminal.err().flush();
      shown = "";
    }
  }
}
