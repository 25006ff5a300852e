package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.bulk.input.TextRecord;

/** A converter from records to rows. */
public interface RowMaker {
  LoadedLine rowOf(TextRecord record);

  /** Returns true for a blank record, such as editors and spreadsheets leave at the end. */
  boolean isBlank(TextRecord record);
}
