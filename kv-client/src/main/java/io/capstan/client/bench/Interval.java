package io.capstan.client.bench;

import io.capstan.util.JsonWriter;

/** The statistics of one interval, usually a second. {@code operations} counts only successes. */
public record Interval(
    double seconds,
    long operations,
    long failures,
    double p50Millis,
    double p99Millis,
    double maxMillis) {

  public double operationsPerSecond() {
    return operations / seconds;
  }

  void writeTo(JsonWriter json) {
    json.field("operations_per_second", Math.round(operationsPerSecond()))
        .field("failures", failures)
        .field("p50_millis", p50Millis)
        .field("p99_millis", p99Millis)
        .field("max_millis", maxMillis);
  }
}
