package io.capstan.client.shell.bulk;

/** The start of a line in a file, as a byte offset and a one-based line number. */
record Position(long offset, long line) {
  static final Position START = new Position(0, 1);
}
