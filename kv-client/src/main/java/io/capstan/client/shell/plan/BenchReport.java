package io.capstan.client.shell.plan;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The measured throughput and latency of a cluster.
 *
 * @param rate total requests per second across all nodes
 * @param millis latencies, keyed by the names used by {@code kv bench --json}
 */
record BenchReport(double rate, Map<String, Double> millis) {
  private static final String RATE = "operations_per_second";
  private static final String LATENCY = "latency_millis";
  private static final String HINT = "create the file with: kv bench --json >bench.json";

  /** Reads a file containing the output of {@code kv bench --json}. */
  static BenchReport read(Path file) {
    Map<String, Double> numbers = new HashMap<>();
    try (JsonParser json = JsonWriter.FACTORY.createParser(file.toFile())) {
      String within = "";
      while (json.nextToken() != null) {
        if (json.currentToken() == JsonToken.START_OBJECT) {
          within = json.currentName() == null ? "" : json.currentName() + ".";
        } else if (json.currentToken() == JsonToken.START_ARRAY) {
          json.skipChildren(); // per-second samples
        } else if (json.currentToken() == JsonToken.END_OBJECT) {
          within = "";
        } else if (json.currentToken().isNumeric()) {
          numbers.put(within + json.currentName(), json.getDoubleValue());
        }
      }
    } catch (JsonProcessingException e) {
      throw CommandFailed.usage(file + " is not JSON: " + e.getOriginalMessage(), HINT);
    } catch (IOException e) {
      throw CommandFailed.usage("cannot read " + FileErrors.reason(e), HINT);
    }
    double rate = numbers.getOrDefault(RATE, 0.0);
    if (!(rate > 0)) {
      throw CommandFailed.usage(file + " has no " + RATE + " above 0", HINT);
    }
    Map<String, Double> millis = new HashMap<>();
    numbers.forEach((name, value) -> {
      if (name.startsWith(LATENCY + ".")) {
        millis.put(name.substring(LATENCY.length() + 1), value);
      }
    });
    return new BenchReport(rate, millis);
  }
}
