package io.capstan.client.shell.bulk;

/** A converter from records to rows. */
interface RowMaker {
  LoadedLine rowOf(TextRecord record);

  /** Returns true for a blank record, such as editors and spreadsheets leave at the end. */
  boolean isBlank(TextRecord record);
}
