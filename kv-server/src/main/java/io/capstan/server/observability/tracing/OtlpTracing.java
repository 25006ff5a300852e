package io.capstan.server.observability.tracing;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Tracing that exports spans to an OTLP collector, in batches on a dedicated thread. If the
 * collector falls behind, spans are dropped; requests never wait for it.
 */
final class OtlpTracing implements Tracing {
  private static final int QUEUED_SPANS_MAX = 4096;
  private static final Duration BATCH_INTERVAL = Duration.ofSeconds(1);
  private static final Duration LAST_BATCHES = Duration.ofSeconds(2);

  private final String node;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  OtlpTracing(URI endpoint, String node) {
    this.node = node;
    OtlpHttpSpanExporter collector =
        OtlpHttpSpanExporter.builder().setEndpoint(endpoint.toString()).build();
    provider =
        SdkTracerProvider.builder()
            .addResource(resource(node))
            .addSpanProcessor(
                BatchSpanProcessor.builder(new WatchedExporter(collector, endpoint))
                    .setMaxQueueSize(QUEUED_SPANS_MAX)
                    .setScheduleDelay(BATCH_INTERVAL)
                    .build())
            .build();
    tracer = provider.get("io.capstan.server");
  }

  private static Resource resource(String node) {
    return Resource.create(
        Attributes.of(
            AttributeKey.stringKey("service.name"),
            "capstan",
            AttributeKey.stringKey("service.instance.id"),
            node));
  }

  @Override
  public Span sender(String traceparent) {
    if (traceparent.isEmpty()) {
      return Span.none();
    }
    SpanContext context = TraceContext.parse(traceparent);
    return context.isValid() && context.isSampled()
        ? new RecordedSpan(tracer, node, io.opentelemetry.api.trace.Span.wrap(context))
        : Span.none();
  }

  @Override
  public void close() {
    var unused = provider.shutdown().join(LAST_BATCHES.toMillis(), TimeUnit.MILLISECONDS);
  }
}
