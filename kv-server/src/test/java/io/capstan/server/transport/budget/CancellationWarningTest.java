package io.capstan.server.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.security.CapturedLog;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The warning about calls that a node cancels to free their memory. */
class CancellationWarningTest {
  private final AtomicLong nanos = new AtomicLong();
  private final GrpcMemory memory = new GrpcMemory(0, 0, nanos::get);

  @Test
  void aNodeWarnsOncePerMinuteAndCountsEveryCall() {
    try (var log = new CapturedLog()) {
      cancelAt(0, "first");
      cancelAt(59, "second");
      cancelAt(60, "third");

      assertEquals(1, log.count("call from first"));
      assertEquals(0, log.count("call from second"));
      assertEquals(1, log.count("call from third"));
      assertEquals(1, log.count("(3 since it started)"));
    }
  }

  private void cancelAt(int seconds, String client) {
    nanos.set(Duration.ofSeconds(seconds).toNanos());
    memory.canceled(InetSocketAddress.createUnresolved(client, 1));
  }
}
