package io.capstan.client.shell.bulk;

/**
 * The start of a line in a file.
 *
 * @param offset the byte offset from the start of the file
 * @param line the one-based line number
 */
record Position(long offset, long line) {
  static final Position START = new Position(0, 1);
}
