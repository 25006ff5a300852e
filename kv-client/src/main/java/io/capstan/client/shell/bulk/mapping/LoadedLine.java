package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.limits.Limits;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The result of converting a record: a row to write, a rejection, or nothing. */
public sealed interface LoadedLine {
  /** Returns the line number at which the record starts. */
  long line();

  /** Returns the one-based number of the record's first character in its line. */
  long column();

  Position next();

  /** Describes where the record starts. */
  default String place() {
    return "line " + line() + (column() > 1 ? ", column " + column() : "");
  }

  /** A row to write, within the key and value size limits. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record RowToPut(
      long line, long column, Position next, byte[] key, byte[] value, Optional<Instant> expiresAt)
      implements LoadedLine {

    public int bytes() {
      return key.length + value.length;
    }
  }

  record Rejected(long line, long column, Position next, String reason) implements LoadedLine {}

  /** A blank record. */
  record Skipped(long line, long column, Position next) implements LoadedLine {}

  /** Returns a row, or a rejection if the key is empty or a size limit is exceeded. */
  static LoadedLine of(TextRecord record, byte[] key, byte[] value, Optional<Instant> expiresAt) {
    String reason = limitViolation(key, value);
    return reason == null
        ? new RowToPut(record.line(), record.column(), record.next(), key, value, expiresAt)
        : rejected(record, reason);
  }

  static Rejected rejected(TextRecord record, String reason) {
    return new Rejected(record.line(), record.column(), record.next(), reason);
  }

  private static @Nullable String limitViolation(byte[] key, byte[] value) {
    if (key.length == 0) {
      return "the key is empty";
    }
    if (key.length > Limits.KEY_BYTES_MAX) {
      return "the key has " + key.length + " bytes, more than " + Limits.KEY_BYTES_MAX;
    }
    // The loader checks values between the two limits, which only a keyspace with history takes.
    return value.length > Limits.LARGE_VALUE_BYTES_MAX
        ? "the value has " + value.length + " bytes, more than " + Limits.VALUE_BYTES_MAX
        : null;
  }
}
