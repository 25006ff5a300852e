package io.capstan.jepsen.network.netns;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgramTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void aProgramThatSucceedsReadsItsScript() {
    Program.feed(List.of("grep", "-qx", "second"), "first\nsecond\n", LONG);
  }

  @Test
  void aFailureReportsTheOutput() {
    String message = failure(List.of("sh"), "echo out; echo err >&2; exit 1", LONG);
    assertTrue(message.startsWith("sh: out; err"), message);
  }

  @Test
  void aProgramThatHangsTimesOutEvenIfItIgnoresItsInput() {
    String message =
        assertTimeoutPreemptively(
            LONG,
            () -> failure(List.of("sleep", "120"), "x".repeat(1 << 20), Duration.ofMillis(100)));
    assertTrue(message.startsWith("sleep 120 timed out"), message);
  }

  private static String failure(List<String> command, String script, Duration timeout) {
    return String.valueOf(
        assertThrows(
                NamespacesUnavailableException.class, () -> Program.feed(command, script, timeout))
            .getMessage());
  }
}
