package io.capstan.jepsen.history;

/**
 * A position in a text file.
 *
 * @param line the one-based line number
 * @param column the one-based column, in characters
 */
public record Position(long line, long column) {
  @Override
  public String toString() {
    return "line " + line + ", column " + column;
  }
}
