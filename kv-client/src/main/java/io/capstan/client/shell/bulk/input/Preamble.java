package io.capstan.client.shell.bulk.input;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.Optional;

/**
 * The lines that precede the header or the first row of a delimited file.
 *
 * @param rows the position of the header, or of the first row
 * @param delimiter the delimiter declared by a spreadsheet's {@code sep=;} line, if any
 */
public record Preamble(Position rows, Optional<Integer> delimiter) {
  private static final String SEP = "sep=";

  /** Skips the {@code --skip} lines and then an optional {@code sep=} line. */
  public static Preamble read(FileChannel file, Position start, long lines) throws IOException {
    ByteWindow window = new ByteWindow(file, start.offset());
    long line = start.line();
    for (long i = 0; i < lines && window.at(0) != ByteWindow.END; i++) {
      window.skipLine();
      line++;
    }
    Optional<Integer> delimiter = Optional.empty();
    if (namesDelimiter(window)) {
      delimiter = Optional.of(window.at(SEP.length()));
      window.skipLine();
      line++;
    }
    return new Preamble(new Position(window.offset(), line), delimiter);
  }

  private static boolean namesDelimiter(ByteWindow window) throws IOException {
    for (int i = 0; i < SEP.length(); i++) {
      if (window.at(i) != SEP.charAt(i)) {
        return false;
      }
    }
    int delimiter = window.at(SEP.length());
    int next = window.at(SEP.length() + 1);
    boolean valid = delimiter == '\t' || (delimiter > ' ' && delimiter < 128);
    return valid && (next == '\n' || next == '\r');
  }
}
