package io.capstan.jepsen.failover;

import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import java.math.BigDecimal;
import java.util.Locale;

/**
 * A named series of latency measurements.
 *
 * @param what the human-readable label
 * @param name the JSON field name
 */
record LatencySeries(String what, String name, LatencyRecorder recorder) {
  LatencySeries(String what, String name) {
    this(what, name, new LatencyRecorder());
  }

  static Table table() {
    return new Table("MILLISECONDS", "TIMES", "MEDIAN", "P99", "LONGEST");
  }

  void add(long nanos) {
    recorder.record(nanos);
  }

  void addTo(Table table) {
    table.row(
        what,
        recorder.count(),
        millis(recorder.percentileNanos(50)),
        millis(recorder.percentileNanos(99)),
        millis(recorder.maxNanos()));
  }

  static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.1f", nanos / 1e6);
  }

  void write(JsonWriter json) {
    json.object(
        name,
        series ->
            series
                .field("times", recorder.count())
                .scalar("p50", decimal(recorder.percentileNanos(50)))
                .scalar("p99", decimal(recorder.percentileNanos(99)))
                .scalar("max", decimal(recorder.maxNanos())));
  }

  private static BigDecimal decimal(long nanos) {
    return new BigDecimal(millis(nanos));
  }
}
