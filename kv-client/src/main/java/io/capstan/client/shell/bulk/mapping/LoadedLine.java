package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.limits.Limits;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The result of converting a record: a row to write, or a rejection. */
public sealed interface LoadedLine {
  /** Returns the line number at which the record starts. */
  long line();

  Position next();

  /** A row to write, within the key and value size limits. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record RowToPut(long line, Position next, byte[] key, byte[] value, Optional<Instant> expiresAt)
      implements LoadedLine {

    public int bytes() {
      return key.length + value.length;
    }
  }

  record Rejected(long line, Position next, String reason) implements LoadedLine {}

  /** Returns a row, or a rejection if the key is empty or a size limit is exceeded. */
  static LoadedLine of(TextRecord record, byte[] key, byte[] value) {
    return of(record, key, value, Optional.empty());
  }

  static LoadedLine of(TextRecord record, byte[] key, byte[] value, Optional<Instant> expiresAt) {
    String reason = limitViolation(key, value);
    return reason == null
        ? new RowToPut(record.line(), record.next(), key, value, expiresAt)
        : rejected(record, reason);
  }

  static Rejected rejected(TextRecord record, String reason) {
    return new Rejected(record.line(), record.next(), reason);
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
