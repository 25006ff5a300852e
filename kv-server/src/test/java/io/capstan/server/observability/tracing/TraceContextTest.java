package io.capstan.server.observability.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.opentelemetry.api.trace.SpanContext;
import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The parsing and sampling of traceparent headers. */
class TraceContextTest {
  private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
  private static final String SPAN = "00f067aa0ba902b7";

  // Nobody listens there, and nothing is sent: no span is ended.
  private final Tracing tracing =
      Tracing.start(Optional.of(URI.create("http://127.0.0.1:1/v1/traces")), "n1");

  @AfterEach
  void close() throws Exception {
    tracing.close();
  }

  @Test
  void aContextHasTheIdsOfTraceAndSpan() {
    String text = "00-" + TRACE + "-" + SPAN + "-01";
    SpanContext context = TraceContext.parse(text);
    assertEquals(TRACE, context.getTraceId());
    assertEquals(SPAN, context.getSpanId());
    assertTrue(context.isSampled());
    assertEquals(text, TraceContext.print(context));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "-",
        "hello",
        "00-\uffff\uffff2f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-1",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0g",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more",
        "00-4bf92f3577b34da6a3ce929d0e0e473-600f067aa0ba902b7-01",
        "00-4bf92f3577b34da6a3ce929d0e0e473x-00f067aa0ba902b7-01",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902bx-01",
        "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
        "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00",
        "ключ-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0",
      })
  void anInvalidOrUnsampledTraceparentIsIgnored(String traceparent) {
    assertSame(Span.none(), tracing.sender(traceparent));
  }

  @Test
  void aServerSpanContinuesTheCallersTrace() {
    Span sender = tracing.sender("00-" + TRACE + "-" + SPAN + "-01");
    SpanContext begun =
        TraceContext.parse(sender.begin(Span.Kind.SERVER, "put", "carts").traceparent());
    assertEquals(TRACE, begun.getTraceId());
    assertFalse(begun.getSpanId().equals(SPAN), "a span of its own");
    assertTrue(begun.isSampled());
  }

  @Test
  void aNodeWithoutACollectorTracesNothing() {
    Tracing off = Tracing.start(Optional.empty(), "n1");
    assertSame(Span.none(), off.sender("00-" + TRACE + "-" + SPAN + "-01"));
  }
}
