package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import java.io.ByteArrayOutputStream;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProgressTest {
  @Test
  void aRestoreWithoutATerminalPrintsALineEveryTenSeconds() {
    var output = new ByteArrayOutputStream();
    var nanos = new AtomicLong();
    try (Progress progress = Progress.logging(Bank.terminal(output), nanos::get)) {
      progress.begin("restoring orders", 100);
      for (int second = 0; second < 25; second++) {
        nanos.addAndGet(1_000_000_000);
        progress.copied(1);
      }
    }
    assertLinesMatch(
        Stream.of(" 10%  restoring orders, .*ETA 0:01:30", " 20% .*ETA 0:01:20"),
        output.toString(UTF_8).lines());
  }
}
