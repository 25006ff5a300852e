package io.capstan.client.shell.bulk.input;

import java.util.List;

/**
 * One record of a file, split into fields.
 *
 * @param line the line number at which the record starts
 * @param column the one-based number of its first character in that line
 * @param next the position of the next record
 * @param text the raw record, without its line ending
 * @param fields the unquoted fields
 * @param problem the parse error, or an empty string; on error, the text and fields are empty
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record TextRecord(
    long line, long column, Position next, byte[] text, List<byte[]> fields, String problem) {
  public TextRecord {
    fields = List.copyOf(fields);
  }

  /** Creates a record that starts a line. */
  public TextRecord(long line, Position next, byte[] text, List<byte[]> fields, String problem) {
    this(line, 1, next, text, fields, problem);
  }

  /** Returns true if the record has only whitespace and delimiters. A quoted space is not blank. */
  public boolean isBlank() {
    int others = 0;
    for (byte each : text) {
      others += isSpace(each) ? 0 : 1;
    }
    return problem.isEmpty()
        && others < Math.max(1, fields.size())
        && fields.stream().allMatch(TextRecord::isBlank);
  }

  public static boolean isBlank(byte[] field) {
    return isAll(field, TextRecord::isSpace);
  }

  private static boolean isAll(byte[] field, Kind kind) {
    for (byte each : field) {
      if (!kind.has(each)) {
        return false;
      }
    }
    return true;
  }

  private interface Kind {
    boolean has(byte each);
  }

  private static boolean isSpace(byte each) {
    return each == ' ' || each == '\t' || isFill(each);
  }

  /** Returns true if the field is empty or has only padding that old programs append to files. */
  public static boolean isFill(byte[] field) {
    return isAll(field, TextRecord::isFill);
  }

  private static boolean isFill(byte each) {
    return each == '\r' || each == '\f' || each == 0 || each == 0x1a;
  }

  /** Returns true if the record starts with a UTF-8 byte-order mark. */
  public boolean hasMark() {
    return text.length > 2
        && text[0] == (byte) 0xef
        && text[1] == (byte) 0xbb
        && text[2] == (byte) 0xbf;
  }

  static TextRecord malformed(long line, Position next, String problem) {
    return new TextRecord(line, next, new byte[0], List.of(), problem);
  }
}
