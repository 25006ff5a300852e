package io.capstan.server.observability.tracing;

import java.net.URI;
import java.util.Optional;

/** A node's entry point for creating and exporting spans. Thread-safe; only closing blocks. */
public interface Tracing extends AutoCloseable {
  /** The instance for a node with tracing disabled. */
  Tracing OFF = traceparent -> Span.none();

  /** Starts exporting spans to an OTLP/HTTP endpoint. An empty endpoint disables tracing. */
  static Tracing start(Optional<URI> endpoint, String node) {
    return endpoint.<Tracing>map(url -> new OtlpTracing(url, node)).orElse(OFF);
  }

  /**
   * Returns the remote span of a request's sender, to use as the parent of local spans. Only the
   * sender may end it.
   *
   * @param traceparent the W3C trace context received with the request
   * @return the span, or {@link Span#none} if the context is empty, malformed or not sampled
   */
  Span sender(String traceparent);

  /** Flushes pending spans, waiting only briefly. */
  @Override
  default void close() {}
}
