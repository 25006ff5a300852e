package io.capstan.client.shell.interactive;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;

/** An output stream that fails all writes after {@link #shut} is called. Thread-safe. */
final class GatedOutputStream extends OutputStream {
  private final PrintStream to;
  private volatile boolean shut;

  GatedOutputStream(PrintStream to) {
    this.to = to;
  }

  void shut() {
    shut = true;
  }

  @Override
  public void write(int b) throws IOException {
    requireOpen();
    to.write(b);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    requireOpen();
    to.write(bytes, offset, length);
  }

  @Override
  public void flush() throws IOException {
    requireOpen();
    // PrintStream swallows errors, but commands that print indefinitely must see them to stop.
    if (to.checkError()) {
      throw new IOException("cannot write the output");
    }
  }

  private void requireOpen() throws IOException {
    if (shut) {
      throw new IOException("the command was stopped");
    }
  }
}
