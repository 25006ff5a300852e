package io.capstan.server.config;

import java.net.URI;
import java.util.List;
import java.util.Optional;

/** Settings for exporting spans to a collector. An empty endpoint disables tracing. */
public record TraceConfig(Optional<URI> endpoint) {
  static final Setting<Optional<URI>> ENDPOINT =
      Setting.of(
          "trace-endpoint",
          ValueTypes.optionalUrl(),
          "",
          "URL of an OpenTelemetry collector that takes traces by OTLP over HTTP, such"
              + " as http://127.0.0.1:4318/v1/traces. If empty, the node sends no traces",
          "only the operator knows where a collector is");

  static final Section SECTION = new Section("Traces", List.of(ENDPOINT), List.of());

  static TraceConfig of(Values values) {
    return new TraceConfig(values.get(ENDPOINT));
  }
}
