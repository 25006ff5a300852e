package io.capstan.jepsen.history.foreign;

import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.history.Position;
import java.io.IOException;
import java.io.Reader;

/** A character stream that tracks line and column, and can skip EDN whitespace and comments. */
final class EdnText {
  static final int END = -1;

  private static final int PUSHBACK = 2;
  private final Reader in;

  /** Avoids the lock that a reader takes for each character. Starts with room for pushback. */
  private final char[] buffer = new char[128];

  private int next = PUSHBACK;
  private int limit = PUSHBACK;
  private long line = 1;
  private long column = 1;

  /** The column of the most recently read line break. */
  private long lineBreakColumn = 1;

  EdnText(Reader in) {
    this.in = in;
  }

  /** Returns the position of the next character. */
  Position position() {
    return new Position(line, column);
  }

  int read() throws IOException {
    if (next == limit) {
      next = PUSHBACK;
      limit = PUSHBACK + Math.max(0, in.read(buffer, PUSHBACK, buffer.length - PUSHBACK));
    }
    int c = next == limit ? END : buffer[next++];
    if (c == '\n') {
      lineBreakColumn = column;
      line++;
      column = 1;
    } else if (c != END) {
      column++;
    }
    return c;
  }

  /** Pushes back a character. Up to two can be pushed back, in reverse order of reading. */
  void unread(int c) throws IOException {
    if (c == END) {
      return;
    }
    buffer[--next] = (char) c;
    line -= c == '\n' ? 1 : 0;
    column = c == '\n' ? lineBreakColumn : column - 1;
  }

  int peek() throws IOException {
    int c = read();
    unread(c);
    return c;
  }

  /** Skips whitespace and comments, and returns the next character without consuming it. */
  int skipBlank() throws IOException {
    int c = read();
    while (Character.isWhitespace(c) || c == ',' || c == ';') {
      if (c == ';') {
        skipLine();
      }
      c = read();
    }
    unread(c);
    return c;
  }

  MalformedHistoryException malformedAt(Position at, String problem) {
    return new MalformedHistoryException(at, problem);
  }

  private void skipLine() throws IOException {
    int c = read();
    while (c != '\n' && c != END) {
      c = read();
    }
  }
}
