package bench;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One benchmark case.
 *
 * @param valueBytes the size of each value that is written
 * @param zipfian whether keys follow a Zipfian rather than a uniform distribution
 * @param inFlight the number of concurrent operations, or its limit if there is a rate
 * @param rate the operations to start per second, 0 for a closed loop, or {@link #HIGHEST_RATE}
 */
record Workload(Mix mix, int valueBytes, boolean zipfian, int inFlight, int rate) {
  /** The rate of a case that runs a {@link RateSearch}. */
  static final int HIGHEST_RATE = -1;

  /** The case without requests. */
  static final Workload IDLE = new Workload(Mix.IDLE, 100, false, 0, 0);

  private static final Pattern SYNTAX =
      Pattern.compile(
          "("
              + Mix.SYNTAX
              + "):(\\d{1,7}):(uniform|zipf):([1-9]\\d{0,4})(?:@(max|[1-9]\\d{0,6}))?");

  /**
   * Parses {@code idle}, or a case such as {@code 95:100:zipf:256} or {@code
   * 95:100:zipf:4096@10000}.
   */
  static Workload parse(String text) {
    if (text.equals("idle")) {
      return IDLE;
    }
    Matcher parts = SYNTAX.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "expected GET_PERCENT|scan|mixed|ycsb-LETTER|ttlSECONDS:VALUE_BYTES:uniform|zipf:IN_FLIGHT[@RATE|@max], such as 95:100:zipf:256");
    }
    return new Workload(
        Mix.parse(parts.group(1)),
        Integer.parseInt(parts.group(2)),
        parts.group(3).equals("zipf"),
        Integer.parseInt(parts.group(4)),
        parts.group(5) == null ? 0 : parseRate(parts.group(5)));
  }

  private static int parseRate(String text) {
    return text.equals("max") ? HIGHEST_RATE : Integer.parseInt(text);
  }

  Workload at(int otherRate) {
    return new Workload(mix, valueBytes, zipfian, inFlight, otherRate);
  }

  boolean isSearch() {
    return rate == HIGHEST_RATE;
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  /** Returns the name of the key distribution in results. */
  String distribution() {
    if (mix.name().startsWith("ycsb")) {
      return "ycsb";
    }
    return zipfian ? "zipf" : "uniform";
  }
}
