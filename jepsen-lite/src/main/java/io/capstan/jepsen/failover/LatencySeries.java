package io.capstan.jepsen.failover;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.shell.output.Table;
import java.io.IOException;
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

  void write(JsonGenerator json) throws IOException {
    json.writeObjectFieldStart(name);
    json.writeNumberField("times", recorder.count());
    json.writeNumberField("p50", decimal(recorder.percentileNanos(50)));
    json.writeNumberField("p99", decimal(recorder.percentileNanos(99)));
    json.writeNumberField("max", decimal(recorder.maxNanos()));
    json.writeEndObject();
  }

  private static BigDecimal decimal(long nanos) {
    return new BigDecimal(millis(nanos));
  }
}
