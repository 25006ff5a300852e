package io.capstan.server.observability.tracing;

import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.net.URI;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A span exporter that logs once when exports start failing, and once when they recover. */
final class WatchedExporter implements SpanExporter {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedExporter.class);

  private final SpanExporter collector;
  private final URI endpoint;
  private final AtomicBoolean failing = new AtomicBoolean();

  WatchedExporter(SpanExporter collector, URI endpoint) {
    this.collector = collector;
    this.endpoint = endpoint;
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    CompletableResultCode result = collector.export(spans);
    return result.whenComplete(() -> note(result));
  }

  private void note(CompletableResultCode result) {
    if (result.isSuccess()) {
      if (failing.compareAndSet(true, false)) {
        LOG.info("Exporting spans to {} again", endpoint);
      }
    } else if (failing.compareAndSet(false, true)) {
      LOG.warn(
          "Cannot export spans to {}; dropping them until the collector recovers: {}",
          endpoint,
          reason(result));
    }
  }

  private static String reason(CompletableResultCode failed) {
    Throwable thrown = failed.getFailureThrowable();
    return thrown == null || thrown.getCause() == null
        ? "the collector rejected them"
        : thrown.getCause().toString();
  }

  @Override
  public CompletableResultCode flush() {
    return collector.flush();
  }

  @Override
  public CompletableResultCode shutdown() {
    return collector.shutdown();
  }
}
