package io.capstan;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** An OTLP/HTTP collector that keeps spans in memory. */
final class Collector implements AutoCloseable {
  private final HttpServer server;
  private final List<Seen> spans = new CopyOnWriteArrayList<>();

  /** A span and the node that exported it. */
  record Seen(String node, Span span) {
    String id() {
      return HexFormat.of().formatHex(span.getSpanId().toByteArray());
    }

    String parent() {
      return HexFormat.of().formatHex(span.getParentSpanId().toByteArray());
    }

    String trace() {
      return HexFormat.of().formatHex(span.getTraceId().toByteArray());
    }

    /** Returns an attribute as text, or an empty string if it is absent. */
    String attribute(String key) {
      return span.getAttributesList().stream()
          .filter(each -> each.getKey().equals(key))
          .map(each -> each.getValue())
          .map(value -> value.hasIntValue() ? "" + value.getIntValue() : value.getStringValue())
          .findFirst()
          .orElse("");
    }
  }

  Collector() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/v1/traces", this::take);
    server.start();
  }

  String endpoint() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/v1/traces";
  }

  private void take(HttpExchange exchange) throws IOException {
    try (exchange) {
      ExportTraceServiceRequest.parseFrom(exchange.getRequestBody())
          .getResourceSpansList()
          .forEach(this::add);
      exchange.sendResponseHeaders(200, -1);
    }
  }

  private void add(ResourceSpans sent) {
    String node =
        sent.getResource().getAttributesList().stream()
            .filter(each -> each.getKey().equals("service.instance.id"))
            .map(each -> each.getValue().getStringValue())
            .findFirst()
            .orElseThrow();
    sent.getScopeSpansList()
        .forEach(scope -> scope.getSpansList().forEach(span -> spans.add(new Seen(node, span))));
  }

  /** Returns the direct children of a span. */
  List<Seen> under(String span) {
    return spans.stream().filter(each -> each.parent().equals(span)).toList();
  }

  List<Seen> all() {
    return List.copyOf(spans);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
