package io.capstan.client.shell.bulk.input;

import java.io.IOException;
import java.nio.channels.FileChannel;

/** A forward-only cursor over UTF-8 text that counts lines and characters. Not thread-safe. */
final class TextCursor {
  private final ByteWindow window;
  private long line;
  private long column = 1;
  private boolean startsLine = true;

  TextCursor(FileChannel file, Position start) throws IOException {
    this.window = new ByteWindow(file, start.offset());
    this.line = start.line();
  }

  Position position() {
    return new Position(window.offset(), line);
  }

  long column() {
    return column;
  }

  /** Returns true if only whitespace precedes the cursor in its line. */
  boolean startsLine() {
    return startsLine;
  }

  /** Returns the next byte, or {@link ByteWindow#END}. */
  int peek() throws IOException {
    return window.at(0);
  }

  /** Advances to an offset, or to the end of the file if that comes first. */
  void advanceTo(long offset) throws IOException {
    while (window.offset() < offset && peek() != ByteWindow.END) {
      advance();
    }
  }

  /** Returns the next bytes without advancing. */
  byte[] copy(int count) throws IOException {
    if (window.at(count - 1) == ByteWindow.END) {
      throw new IOException("the file grew while it was read");
    }
    return window.copy(0, count);
  }

  /** Skips whitespace, and the byte-order marks and padding between concatenated files. */
  void skipSpace() throws IOException {
    while (true) {
      if (peek() == 0xef && window.at(1) == 0xbb && window.at(2) == 0xbf) {
        window.skip(3);
      } else if (peek() != ByteWindow.END && peek() <= ' ') {
        advance();
      } else {
        return;
      }
    }
  }

  void skipLine() throws IOException {
    window.skipLine();
    newLine();
  }

  private void advance() throws IOException {
    int next = peek();
    window.skip(1);
    if (next == '\n') {
      newLine();
    } else if ((next & 0xc0) != 0x80) {
      column++;
      startsLine &= next <= ' ';
    }
  }

  private void newLine() {
    line++;
    column = 1;
    startsLine = true;
  }
}
