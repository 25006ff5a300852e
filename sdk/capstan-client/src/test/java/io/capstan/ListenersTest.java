package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.observe.MicrometerListener;
import io.capstan.observe.OpenTelemetryListener;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests request metrics and traces, using requests that fail and so need no node. */
class ListenersTest {
  private static void getFromUnreachableNode(RequestListener listener) {
    try (Capstan client =
        Capstan.builder()
            .seeds("127.0.0.1:1")
            .deadline(Duration.ofMillis(50))
            .listener(listener)
            .build()) {
      assertThrows(UnavailableException.class, () -> client.keyspace("orders").get("1042"));
    }
  }

  @Test
  void micrometerTimesEachRequestByItsOutcome() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    getFromUnreachableNode(new MicrometerListener(registry));
    assertEquals(
        1,
        registry
            .get("capstan.client.requests")
            .tags("verb", "get", "keyspace", "orders", "outcome", "UNAVAILABLE")
            .timer()
            .count());
  }

  @Test
  void openTelemetryHasASpanOfEachRequest() {
    InMemorySpanExporter spans = InMemorySpanExporter.create();
    SdkTracerProvider tracers =
        SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(spans)).build();
    getFromUnreachableNode(
        new OpenTelemetryListener(OpenTelemetrySdk.builder().setTracerProvider(tracers).build()));
    SpanData span = spans.getFinishedSpanItems().get(0);
    assertEquals("get orders", span.getName());
    assertEquals(StatusCode.ERROR, span.getStatus().getStatusCode());
    assertEquals("UNAVAILABLE", span.getAttributes().get(AttributeKey.stringKey("error.type")));
  }

  @Test
  void openTelemetryRecordsDiscardedWrites() {
    InMemorySpanExporter spans = InMemorySpanExporter.create();
    SdkTracerProvider tracers =
        SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(spans)).build();
    RequestListener.Ending ending =
        new OpenTelemetryListener(OpenTelemetrySdk.builder().setTracerProvider(tracers).build())
            .began("putAll", "orders");
    ending.superseded(2);
    ending.ended(Optional.empty());
    SpanData span = spans.getFinishedSpanItems().get(0);
    assertEquals(2L, span.getAttributes().get(AttributeKey.longKey("capstan.superseded")));
  }

  private static Optional<String> traceparent(Sampler sampler) {
    SdkTracerProvider tracers =
        SdkTracerProvider.builder()
            .setSampler(sampler)
            .addSpanProcessor(SimpleSpanProcessor.create(InMemorySpanExporter.create()))
            .build();
    return new OpenTelemetryListener(OpenTelemetrySdk.builder().setTracerProvider(tracers).build())
        .began("get", "orders")
        .traceparent();
  }

  @Test
  void openTelemetryPropagatesOnlySampledSpans() {
    assertTrue(
        traceparent(Sampler.alwaysOn()).orElse("").matches("00-[0-9a-f]{32}-[0-9a-f]{16}-01"));
    assertEquals(Optional.empty(), traceparent(Sampler.alwaysOff()));
  }
}
