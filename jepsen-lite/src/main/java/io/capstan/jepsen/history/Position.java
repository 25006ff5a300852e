package io.capstan.jepsen.history;

/** A one-based position in a text file. Columns count characters. */
public record Position(long line, long column) {
  @Override
  public String toString() {
    return "line " + line + ", column " + column;
  }
}
