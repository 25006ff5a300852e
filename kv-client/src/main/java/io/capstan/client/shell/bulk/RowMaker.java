package io.capstan.client.shell.bulk;

/** A stateless converter from records to rows. */
interface RowMaker {
  LoadedLine rowOf(TextRecord record);

  /**
   * Returns true if the record is blank. Editors and spreadsheets often leave such trailing lines.
   */
  boolean isBlank(TextRecord record);
}
