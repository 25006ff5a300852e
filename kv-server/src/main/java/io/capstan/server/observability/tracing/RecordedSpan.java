package io.capstan.server.observability.tracing;

import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;

/** A span of a sampled trace, local or a sender's. Child spans record {@code node}, this node. */
record RecordedSpan(Tracer tracer, String node, io.opentelemetry.api.trace.Span span)
    implements Span {
  @Override
  public boolean isTraced() {
    return true;
  }

  @Override
  public Span begin(Kind kind, String verb, String object) {
    return new RecordedSpan(
        tracer,
        node,
        tracer
            .spanBuilder(object.isEmpty() ? verb : verb + " " + object)
            .setParent(Context.root().with(span))
            .setSpanKind(SpanKind.valueOf(kind.name()))
            .setAttribute("capstan.node", node)
            .startSpan());
  }

  @Override
  public Span note(String attribute, String value) {
    span.setAttribute(attribute, value);
    return this;
  }

  @Override
  public Span note(String attribute, long value) {
    span.setAttribute(attribute, value);
    return this;
  }

  @Override
  public String traceparent() {
    return TraceContext.print(span.getSpanContext());
  }

  @Override
  public void end(String failure) {
    if (!failure.isEmpty()) {
      span.setStatus(StatusCode.ERROR).setAttribute("error.type", failure);
    }
    span.end();
  }
}
