package io.capstan.internal.sdk.json;

import java.math.BigDecimal;

/**
 * The values of one parser's fractional numbers that have no declared type, such as those in a
 * {@code Map<String, Object>}. Writing such a value reproduces the stored text. Not thread-safe.
 */
final class ExactNumbers {
  private String lastText = "";
  private Number lastValue = 0;

  /** Returns a {@code Double} if that has the same text, and otherwise a {@code BigDecimal}. */
  Number untyped(String text) {
    if (!text.equals(lastText)) {
      lastValue = parse(text);
      lastText = text;
    }
    return lastValue;
  }

  /** Returns the result of {@link #untyped} for this text, or else the parser's own value. */
  BigDecimal decimal(String text, BigDecimal parsed) {
    return text.equals(lastText) && lastValue instanceof BigDecimal decimal ? decimal : parsed;
  }

  private static Number parse(String text) {
    double rounded = Double.parseDouble(text);
    if (Double.toString(rounded).equals(text)) {
      return rounded;
    }
    BigDecimal decimal = new BigDecimal(text);
    return decimal.toString().equals(text) ? decimal : new Verbatim(text);
  }

  /** A number that {@code BigDecimal} would write differently, such as 0.00000010 or 1e5. */
  private static final class Verbatim extends BigDecimal {
    private final String text;

    Verbatim(String text) {
      super(text);
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }

    /** Keeps the sign of -0.00. */
    @Override
    public double doubleValue() {
      return Double.parseDouble(text);
    }

    /** Keeps this class out of caches and sessions. */
    private Object writeReplace() {
      return new BigDecimal(text);
    }
  }
}
