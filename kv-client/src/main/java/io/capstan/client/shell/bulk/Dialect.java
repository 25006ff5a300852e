package io.capstan.client.shell.bulk;

/**
 * The rules for splitting lines into fields.
 *
 * @param delimiter the field separator, or {@link #NONE} to treat each line as one field
 * @param quote the byte that encloses fields containing delimiters, (doubled) quotes or newlines,
 *     or {@link #NONE} to disable quoting
 * @param spaces whether spaces around delimiters are trimmed
 */
record Dialect(int delimiter, int quote, boolean spaces) {
  static final int NONE = -2;

  Dialect(int delimiter, int quote) {
    this(delimiter, quote, false);
  }

  Dialect withSpaces() {
    return new Dialect(delimiter, quote, true);
  }

  /** The dialect that treats each line as a single field. */
  static final Dialect LINES = new Dialect(NONE, NONE);

  Dialect {
    if (delimiter == quote && delimiter != NONE) {
      throw new IllegalArgumentException("the delimiter and the quote are the same character");
    }
  }

  boolean hasQuote() {
    return quote != NONE;
  }
}
