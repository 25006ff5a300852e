package io.capstan.client.shell.bulk.input;

/**
 * The rules for splitting lines into fields.
 *
 * @param delimiter the field separator, or {@link #NONE} to treat each line as one field
 * @param quote the byte that encloses fields containing delimiters, (doubled) quotes or newlines,
 *     or {@link #NONE} to disable quoting
 * @param spaces whether spaces around delimiters are trimmed
 */
public record Dialect(int delimiter, int quote, boolean spaces) {
  public static final int NONE = -2;

  public Dialect(int delimiter, int quote) {
    this(delimiter, quote, false);
  }

  public Dialect withSpaces() {
    return new Dialect(delimiter, quote, true);
  }

  /** The dialect that treats each line as a single field. */
  public static final Dialect LINES = new Dialect(NONE, NONE);

  public Dialect {
    if (delimiter == quote && delimiter != NONE) {
      throw new IllegalArgumentException("the delimiter and the quote are the same character");
    }
  }

  public boolean hasQuote() {
    return quote != NONE;
  }
}
