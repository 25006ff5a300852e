package bench.report;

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
}
