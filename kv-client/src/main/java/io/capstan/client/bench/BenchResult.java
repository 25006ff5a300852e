package io.capstan.client.bench;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.error.Failure;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The summary of one benchmark run.
 *
 * @param operations the number of operations that succeeded during the measured time
 * @param millis latency statistics in milliseconds, by name, in display order
 * @param failures the number of failed operations, by error code
 */
public record BenchResult(
    double seconds, long operations, Map<String, Double> millis, Map<Failure, Long> failures) {

  public static BenchResult of(Tally tally, long elapsedNanos) {
    LatencyRecorder latencies = tally.latencies();
    Map<String, Double> millis = new LinkedHashMap<>();
    millis.put("mean", latencies.meanNanos() / 1e6);
    for (String percentile : new String[] {"50", "90", "95", "99", "99.9"}) {
      long nanos = latencies.percentileNanos(Double.parseDouble(percentile));
      millis.put("p" + percentile, nanos / 1e6);
    }
    millis.put("max", latencies.maxNanos() / 1e6);
    return new BenchResult(elapsedNanos / 1e9, latencies.count(), millis, tally.failures());
  }

  double operationsPerSecond() {
    return operations / seconds;
  }

  public void print(PrintStream out) {
    out.printf(
        Locale.ROOT,
        "%,.0f operations/s (%,d in %.1f s)%n",
        operationsPerSecond(),
        operations,
        seconds);
    var line = new StringBuilder("latency in ms:");
    millis.forEach(
        (name, value) -> line.append(String.format(Locale.ROOT, "  %s %.2f", name, value)));
    out.println(line);
    failures.forEach((failure, count) -> out.println("failed with " + failure + ": " + count));
  }

  public void writeTo(JsonGenerator json) throws IOException {
    try {
      writeFields(new JsonWriter(json));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  void writeFields(JsonWriter json) {
    json.field("seconds", seconds)
        .field("operations", operations)
        .field("operations_per_second", Math.round(operationsPerSecond()))
        .map("latency_millis", millis)
        .object(
            "failures",
            counts -> failures.forEach((failure, count) -> counts.field(failure.name(), count)));
  }
}
