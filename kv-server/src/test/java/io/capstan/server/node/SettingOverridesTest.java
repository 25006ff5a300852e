package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.OverrideSettingRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The OverrideSetting RPC on a whole node. */
class SettingOverridesTest {
  private final Logger own = (Logger) LoggerFactory.getLogger("io.capstan");
  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> recorder =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getFormattedMessage());
        }
      };

  @Test
  void anOverrideTakesEffectIsRecordedAndExpires(@TempDir Path directory) throws IOException {
    Level before = own.getLevel();
    try (TestNode node = new TestNode(directory)) {
      node.start();
      own.setLevel(Level.INFO);
      recorder.start();
      own.addAppender(recorder);
      var admin = node.admin();
      var debug = OverrideSettingRequest.newBuilder().setName("log-level").setValue("debug");
      var secret = OverrideSettingRequest.newBuilder().setName("trace-endpoint").setValue("s3cret");

      var unused = admin.overrideSetting(debug.build());
      assertEquals(Level.DEBUG, own.getLevel());
      var status = admin.getNodeStatus(GetNodeStatusRequest.newBuilder().setSettings(true).build());
      assertTrue(status.getSettingsList().stream().anyMatch(s -> s.getValue().equals("debug")));
      assertEquals(
          0, admin.getNodeStatus(GetNodeStatusRequest.getDefaultInstance()).getSettingsCount());
      assertThrows(StatusRuntimeException.class, () -> admin.overrideSetting(secret.build()));
      unused = admin.overrideSetting(debug.setDurationMillis(1).build());

      awaitLine("The override of log-level has expired; the value is info again");
      assertEquals(Level.INFO, own.getLevel());
      awaitLine("Overriding log-level with debug for 15min; the configured value is info");
      awaitLine("succeeded: .*: override setting log-level \\(value=debug, duration_millis=1\\)");
      assertFalse(lines.toString().contains("s3cret"), lines::toString);
    } finally {
      own.detachAppender(recorder);
      own.setLevel(before);
    }
  }

  private void awaitLine(String pattern) {
    Await.until("the log has " + pattern, () -> lines.stream().anyMatch(l -> l.matches(pattern)));
  }
}
