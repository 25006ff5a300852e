package bench;

/**
 * The rule that ends a warm-up. It is given the rates of consecutive windows. A rate is a record if
 * it exceeds the previous record by 5%, and the load has leveled off after three windows without
 * one. Small gains thus add up to a record, and one slow window ends nothing. Not thread-safe.
 */
public final class Plateau {
  /** The length of a window. */
  public static final int WINDOW_SECONDS = 5;

  private static final double RECORD_FACTOR = 1.05;
  private static final int WINDOWS_WITHOUT_RECORD = 3;

  private double recordRate;
  private int recordWindow;
  private int windows;

  /** Adds the rate of the next window. */
  public void add(double rate) {
    windows++;
    // A window in which nothing was served shows a stall, not a steady rate.
    if (rate <= 0 || rate > RECORD_FACTOR * recordRate) {
      recordRate = Math.max(recordRate, rate);
      recordWindow = windows;
    }
  }

  /** Returns true if the rate has leveled off. */
  public boolean isReached() {
    return windows - recordWindow >= WINDOWS_WITHOUT_RECORD;
  }

  /** Returns the time of all windows. */
  public int seconds() {
    return windows * WINDOW_SECONDS;
  }

  /** Returns the time until the rate last rose. */
  public int risingSeconds() {
    return recordWindow * WINDOW_SECONDS;
  }
}
