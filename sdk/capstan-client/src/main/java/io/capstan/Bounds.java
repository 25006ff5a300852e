package io.capstan;

/** The inclusive limits of the result of {@link TransactionContext#increment}. */
public record Bounds(long min, long max) {
  /** The bounds that allow every 64-bit result. */
  public static final Bounds NONE = new Bounds(Long.MIN_VALUE, Long.MAX_VALUE);

  public Bounds {
    if (min > max) {
      throw new IllegalArgumentException("the minimum " + min + " exceeds the maximum " + max);
    }
  }

  public static Bounds atLeast(long min) {
    return new Bounds(min, Long.MAX_VALUE);
  }

  public static Bounds atMost(long max) {
    return new Bounds(Long.MIN_VALUE, max);
  }

  public static Bounds between(long min, long max) {
    return new Bounds(min, max);
  }

  io.capstan.client.Bounds raw() {
    return new io.capstan.client.Bounds(min, max);
  }
}
