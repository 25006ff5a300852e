package bench.report;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Function;

/** All samples of one case in one series, in the order of measurement. Never empty. */
record Summary(List<Sample> samples) {
  /** Groups samples by series and case, in order of first appearance. */
  static List<Summary> of(List<Sample> samples) {
    return samples.stream()
        .collect(
            groupingBy(
                sample -> List.<Object>of(sample.series(), sample.benchmarkCase()),
                LinkedHashMap::new,
                toList()))
        .values()
        .stream()
        .map(Summary::new)
        .toList();
  }

  Sample.Series series() {
    return samples.get(0).series();
  }

  Sample.Case benchmarkCase() {
    return samples.get(0).benchmarkCase();
  }

  /** Returns the range of the rates around their median, or their total in a sustained case. */
  Spread throughput() {
    Spread rates = Spread.of(samples.stream().mapToDouble(Sample::throughput)).orElseThrow();
    return benchmarkCase().sustained()
        ? new Spread(overall("ops_s").orElse(0.0), rates.min(), rates.max())
        : rates;
  }

  /** Returns a rate over the time of all samples, or empty if no sample has the field. */
  Optional<Double> overall(String field) {
    double amount = 0;
    double seconds = 0;
    for (Sample sample : samples) {
      if (sample.number(field).isPresent()) {
        amount += sample.number(field).orElseThrow() * sample.number("secs").orElse(0);
        seconds += sample.number("secs").orElse(0);
      }
    }
    return seconds > 0 ? Optional.of(amount / seconds) : Optional.empty();
  }

  /** Returns the median of a field, or empty if no sample has the field. */
  Optional<Double> median(String field) {
    return medianOf(sample -> sample.number(field));
  }

  /** Returns the CPU time per operation, in microseconds, for a field in cores. */
  Optional<Double> microsPerOperation(String field) {
    if (benchmarkCase().sustained()) {
      double rate = throughput().median();
      return overall(field).filter(cores -> rate > 0).map(cores -> cores * 1e6 / rate);
    }
    return medianOf(sample -> sample.microsPerOperation(field));
  }

  /** Returns the spread of a cost, or empty if it does not apply to this case. */
  Optional<Spread> cost(Cost cost) {
    return spreadOf(cost::of);
  }

  long total(String field) {
    return samples.stream().mapToLong(sample -> (long) sample.number(field).orElse(0)).sum();
  }

  private Optional<Double> medianOf(Function<Sample, OptionalDouble> value) {
    return spreadOf(value).map(Spread::median);
  }

  private Optional<Spread> spreadOf(Function<Sample, OptionalDouble> value) {
    return Spread.of(samples.stream().map(value).flatMapToDouble(OptionalDouble::stream));
  }
}
