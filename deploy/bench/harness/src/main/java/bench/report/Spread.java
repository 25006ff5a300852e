package bench.report;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.DoubleStream;

/** The median and the range of a set of values. */
public record Spread(double median, double min, double max) {
  public static Optional<Spread> of(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    int count = sorted.length;
    if (count == 0) {
      return Optional.empty();
    }
    double median = (sorted[(count - 1) / 2] + sorted[count / 2]) / 2;
    return Optional.of(new Spread(median, sorted[0], sorted[count - 1]));
  }

  /**
   * Returns the median and its 95% confidence interval by the sign test, which assumes no
   * distribution. Empty for fewer than six values.
   */
  static Optional<Spread> confidenceInterval(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    int count = sorted.length;
    int dropped = -1;
    double logProbability = -count * Math.log(2);
    for (double tail = Math.exp(logProbability); tail <= 0.025; tail += Math.exp(logProbability)) {
      dropped++;
      logProbability += Math.log((count - dropped) / (dropped + 1.0));
    }
    return dropped < 0 ? Optional.empty() : of(Arrays.stream(sorted, dropped, count - dropped));
  }
}
