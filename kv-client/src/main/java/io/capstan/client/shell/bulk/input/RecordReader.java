package io.capstan.client.shell.bulk.input;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A byte-oriented parser that splits a file into records and fields, following RFC 4180 if the
 * dialect has a quote. A record ends with {@code \n}, {@code \r\n}, or {@code \r\r\n} (the result
 * of converting line endings twice). Not thread-safe.
 *
 * <p>A quote is special only at the start of a field. If a record's quotes are unbalanced, only its
 * first line is reported as malformed, and parsing resumes on the next line.
 */
public final class RecordReader implements Records {
  static final int RECORD_BYTES_MAX = 8 << 20;

  static final String TOO_LONG = "longer than " + (RECORD_BYTES_MAX >> 20) + " MiB";

  private final ByteWindow window;
  private final Dialect dialect;
  private long line;

  // State of the current record: bytes scanned, embedded newlines, parsed fields, and any error.
  private int ahead;
  private int innerLines;
  private List<byte[]> fields = List.of();
  private String problem = "";

  /** Creates a reader whose window is positioned at the start of line number {@code line}. */
  public RecordReader(ByteWindow window, Dialect dialect, long line) {
    this.window = window;
    this.dialect = dialect;
    this.line = line;
  }

  /** Returns the position of the next record. */
  public Position position() {
    return new Position(window.offset(), line);
  }

  @Override
  public @Nullable TextRecord next() throws IOException {
    if (window.at(0) == ByteWindow.END) {
      return null;
    }
    long first = line;
    ahead = 0;
    innerLines = 0;
    fields = new ArrayList<>();
    problem = "";
    readFields();
    if (!problem.isEmpty()) {
      window.skipLine();
      line = first + 1;
      return TextRecord.malformed(first, position(), problem);
    }
    byte[] text = window.copy(0, ahead);
    window.skip(ahead + lineEnd());
    line = first + innerLines + 1;
    return new TextRecord(first, position(), text, fields, "");
  }

  private void readFields() throws IOException {
    boolean more = true;
    while (more) {
      skipSpaces();
      boolean quoted = dialect.hasQuote() && window.at(ahead) == dialect.quote();
      byte[] field = quoted ? quotedField() : plainField();
      fields.add(field);
      more = problem.isEmpty() && window.at(ahead) == dialect.delimiter();
      ahead += more ? 1 : 0;
    }
  }

  /** Skips leading spaces if the dialect trims them or if they precede a quote. */
  private void skipSpaces() throws IOException {
    if (window.at(ahead) != ' ' || dialect.delimiter() == ' ') {
      return;
    }
    int afterSpaces = ahead;
    while (window.at(afterSpaces) == ' ') {
      afterSpaces++;
    }
    boolean quote = dialect.hasQuote() && window.at(afterSpaces) == dialect.quote();
    ahead = quote || dialect.spaces() ? afterSpaces : ahead;
  }

  private byte[] plainField() throws IOException {
    int from = ahead;
    while (window.at(ahead) != dialect.delimiter() && lineEnd() < 0) {
      if (dialect.hasQuote() && window.at(ahead) == '\r') {
        problem = "a carriage return within the line: the line ends of the file are mixed";
        return new byte[0];
      }
      if (++ahead > RECORD_BYTES_MAX) {
        problem = TOO_LONG;
        return new byte[0];
      }
    }
    int to = ahead;
    while (dialect.spaces() && to > from && window.at(to - 1) == ' ') {
      to--;
    }
    return window.copy(from, to);
  }

  private byte[] quotedField() throws IOException {
    var field = new ByteArrayOutputStream();
    ahead++;
    while (window.at(ahead) != dialect.quote() || window.at(ahead + 1) == dialect.quote()) {
      int next = window.at(ahead);
      if (next == ByteWindow.END || ahead > RECORD_BYTES_MAX) {
        problem = "unterminated quote";
        return field.toByteArray();
      }
      field.write(next);
      innerLines += next == '\n' ? 1 : 0;
      ahead += next == dialect.quote() ? 2 : 1;
    }
    ahead++;
    int afterSpaces = ahead;
    while (window.at(afterSpaces) == ' ') {
      afterSpaces++;
    }
    ahead = window.at(afterSpaces) == dialect.delimiter() ? afterSpaces : ahead;
    if (window.at(ahead) != dialect.delimiter() && lineEnd() < 0) {
      problem = "text after a closing quote";
    }
    return field.toByteArray();
  }

  /** Returns the length of the line ending at the scan position: 0 at end of file, -1 if none. */
  private int lineEnd() throws IOException {
    int next = window.at(ahead);
    if (next == '\n') {
      return 1;
    }
    if (next == '\r' && window.at(ahead + 1) == '\n') {
      return 2;
    }
    if (next == '\r' && window.at(ahead + 1) == ByteWindow.END && dialect.hasQuote()) {
      return 1;
    }
    boolean twice = next == '\r' && window.at(ahead + 1) == '\r' && window.at(ahead + 2) == '\n';
    if (twice && dialect.delimiter() != Dialect.NONE) {
      return 3;
    }
    return next == ByteWindow.END ? 0 : -1;
  }
}
