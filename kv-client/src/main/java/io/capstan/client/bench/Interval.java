package io.capstan.client.bench;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;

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

  void writeTo(JsonGenerator json) throws IOException {
    json.writeStartObject();
    json.writeNumberField("operations_per_second", Math.round(operationsPerSecond()));
    json.writeNumberField("failures", failures);
    json.writeNumberField("p50_millis", p50Millis);
    json.writeNumberField("p99_millis", p99Millis);
    json.writeNumberField("max_millis", maxMillis);
    json.writeEndObject();
  }
}
