package io.capstan.client.shell.bulk.input;

/** A boundary between records, as a byte offset and a one-based line number. */
public record Position(long offset, long line) {
  public static final Position START = new Position(0, 1);
}
