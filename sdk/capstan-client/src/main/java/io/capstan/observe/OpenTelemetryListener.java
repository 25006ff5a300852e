package io.capstan.observe;

import io.capstan.CapstanException;
import io.capstan.RequestListener;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import java.util.Optional;

/**
 * A listener that creates an OpenTelemetry client span for every request, as a child of the
 * caller's current span. Attributes follow the semantic conventions for databases. Nodes configured
 * with a {@code trace-endpoint} add their own spans as its children. The attribute {@code
 * capstan.superseded} is the number of discarded writes, if there were any.
 */
public final class OpenTelemetryListener implements RequestListener {
  private final Tracer tracer;

  /**
   * Creates a listener that records spans with the tracer {@code io.capstan} of {@code telemetry}.
   */
  public OpenTelemetryListener(OpenTelemetry telemetry) {
    this.tracer = telemetry.getTracer("io.capstan");
  }

  @Override
  public Ending began(String verb, String keyspace) {
    Span span =
        tracer
            .spanBuilder(verb + " " + keyspace)
            .setSpanKind(SpanKind.CLIENT)
            .setAttribute("db.system.name", "capstan")
            .setAttribute("db.operation.name", verb)
            .setAttribute("db.collection.name", keyspace)
            .startSpan();
    return new Request(span);
  }

  private record Request(Span span) implements Ending {
    @Override
    public Optional<String> traceparent() {
      SpanContext context = span.getSpanContext();
      return context.isSampled()
          ? Optional.of("00-" + context.getTraceId() + "-" + context.getSpanId() + "-01")
          : Optional.empty();
    }

    @Override
    public void superseded(long writes) {
      span.setAttribute("capstan.superseded", writes);
    }

    @Override
    public void ended(Optional<Throwable> failure) {
      failure.ifPresent(thrown -> {
        span.setStatus(StatusCode.ERROR, String.valueOf(thrown.getMessage()));
        span.setAttribute(
            "error.type",
            thrown instanceof CapstanException failed
                ? failed.failure().name()
                : thrown.getClass().getName());
      });
      span.end();
    }
  }
}
