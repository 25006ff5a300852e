package io.capstan.server.observability.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class WatchedExporterTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(WatchedExporter.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final FakeCollector collector = new FakeCollector();
  private final WatchedExporter exporter =
      new WatchedExporter(collector, URI.create("http://collector:4318/v1/traces"));

  private static final class FakeCollector implements SpanExporter {
    boolean isUp;

    @Override
    public CompletableResultCode export(Collection<SpanData> spans) {
      return isUp ? CompletableResultCode.ofSuccess() : CompletableResultCode.ofFailure();
    }

    @Override
    public CompletableResultCode flush() {
      return CompletableResultCode.ofSuccess();
    }

    @Override
    public CompletableResultCode shutdown() {
      return CompletableResultCode.ofSuccess();
    }
  }

  @BeforeEach
  void listen() {
    lines.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(lines);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
    logger.setLevel(null);
  }

  private void export(int times) {
    for (int i = 0; i < times; i++) {
      var unused = exporter.export(List.of());
    }
  }

  @Test
  void aCollectorThatIsDownIsLoggedOnce() {
    export(100);
    collector.isUp = true;
    export(100);
    assertEquals(
        List.of(
            "Cannot export spans to http://collector:4318/v1/traces; dropping them until the collector recovers: the collector rejected them",
            "Exporting spans to http://collector:4318/v1/traces again"),
        lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
  }
}
