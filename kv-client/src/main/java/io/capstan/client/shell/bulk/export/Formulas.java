package io.capstan.client.shell.bulk.export;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Detection and escaping of cells that a spreadsheet would evaluate, following OWASP's advice on
 * CSV injection. Quoting a cell does not prevent its evaluation.
 */
final class Formulas {
  /**
   * An ASCII or full-width {@code = + - @}. It may follow whitespace, invisible characters and
   * quotes, which spreadsheets can strip during an import.
   */
  private static final Pattern START =
      Pattern.compile("[\\p{Z}\\p{Cc}\\p{Cf}\"]*+[-=+@\\uff0d\\uff1d\\uff0b\\uff20]");

  private static final Pattern SIGNED_NUMBER =
      Pattern.compile("[-+][0-9.,]*+([eE][-+]?[0-9]++)?%?");

  private Formulas() {}

  static boolean isFormula(byte[] cell) {
    if (cell.length == 0 || cell[0] > '@') {
      return false; // most text starts with an ASCII letter, and need not be decoded
    }
    String text = new String(cell, StandardCharsets.UTF_8);
    return START.matcher(text).lookingAt() && !SIGNED_NUMBER.matcher(text).matches();
  }

  /** Prefixes an apostrophe, which makes spreadsheets treat the cell as text. */
  static byte[] escape(byte[] cell) {
    byte[] escaped = new byte[cell.length + 1];
    escaped[0] = '\'';
    System.arraycopy(cell, 0, escaped, 1, cell.length);
    return escaped;
  }
}
