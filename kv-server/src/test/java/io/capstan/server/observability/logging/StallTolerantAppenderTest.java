package io.capstan.server.observability.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import io.capstan.server.testing.Await;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class StallTolerantAppenderTest {
  @Test
  void loggingContinuesWhileTheDiskHangsAndIsWrittenAfterward() {
    var repaired = new CompletableFuture<Boolean>();
    List<String> written = new CopyOnWriteArrayList<>();
    var disk =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            Await.result(repaired);
            written.add(event.getMessage());
          }
        };
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    disk.setContext(context);
    disk.start();
    var log = context.getLogger("test");
    log.addAppender(new StallTolerantAppender(disk));

    log.warn("first");
    log.warn("second");
    repaired.complete(true);

    Await.until("both are written", () -> written.equals(List.of("first", "second")));
    context.stop();
  }
}
