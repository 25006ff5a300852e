package io.capstan.jepsen.checker.linear;

/** The remaining resources for one search. Not thread-safe. */
public final class Budget {
  /** The number of steps between clock reads. */
  private static final int STEPS_PER_CLOCK_READ = 1024;

  private final Bounds bounds;
  private final long endNanos;
  private long steps;
  private String exhausted = "";

  /** Creates a budget whose time starts now. */
  public Budget(Bounds bounds) {
    this(bounds, bounds.analysisEndNanos());
  }

  Budget(Bounds bounds, long endNanos) {
    this.bounds = bounds;
    this.endNanos = endNanos;
  }

  /** Counts a step. Returns false if the step limit or time limit is exceeded. */
  public boolean step() {
    steps++;
    if (steps > bounds.stepsMax()) {
      return exhaust("more than " + bounds.stepsMax() + " steps");
    }
    if (steps % STEPS_PER_CLOCK_READ == 1 && bounds.ticker().nanos() - endNanos >= 0) {
      String all = bounds.endNanos().isPresent() ? "all checks" : "all keys";
      return exhaust("more than " + bounds.time().toMillis() + " ms for " + all);
    }
    return true;
  }

  /** Returns true if a table of this size fits the memory limit; otherwise exhausts the budget. */
  public boolean allowsWords(long words) {
    return words <= bounds.memoryWordsMax()
        || exhaust("more than " + bounds.memoryWordsMax() + " words of memory");
  }

  long steps() {
    return steps;
  }

  /** Returns a description of the exceeded limit, or an empty string if there is none. */
  public String exceededLimit() {
    return exhausted;
  }

  private boolean exhaust(String bound) {
    exhausted = bound;
    return false;
  }
}
