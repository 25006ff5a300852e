package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.bulk.input.TextRecord;

/** The reason why a record cannot be converted to a row. */
final class InvalidRecordException extends Exception {
  private static final long serialVersionUID = 1;

  InvalidRecordException(String message) {
    super(message, null, false, false);
  }

  LoadedLine reject(TextRecord record) {
    return LoadedLine.rejected(record, String.valueOf(getMessage()));
  }
}
