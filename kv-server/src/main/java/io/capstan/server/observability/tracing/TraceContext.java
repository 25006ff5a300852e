package io.capstan.server.observability.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;

/** Pure conversions between span contexts and the value of the W3C {@code traceparent} header. */
final class TraceContext {
  /** A getter whose carrier is the {@code traceparent} value itself. */
  private static final TextMapGetter<String> TEXT =
      (traceparent, key) -> key.equals("traceparent") ? traceparent : null;

  private TraceContext() {}

  /** Parses a header value. Returns an invalid context if the value is malformed. */
  static SpanContext parse(String traceparent) {
    try {
      Context found =
          W3CTraceContextPropagator.getInstance().extract(Context.root(), traceparent, TEXT);
      return Span.fromContext(found).getSpanContext();
    } catch (RuntimeException e) { // The propagator throws on some out-of-range characters.
      return SpanContext.getInvalid();
    }
  }

  static String print(SpanContext context) {
    return "00-"
        + context.getTraceId()
        + "-"
        + context.getSpanId()
        + "-"
        + context.getTraceFlags().asHex();
  }
}
