package bench;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs the loopback address 127.0.0.2")
class DelayRelayTest {
  private static final Duration ROUND_TRIP = Duration.ofMillis(10);

  @Test
  void aRoundTripIsNeverShorterThanConfigured() throws IOException {
    assertTrue(DelayRelay.measure(ROUND_TRIP).compareTo(ROUND_TRIP) >= 0);
  }

  @Test
  void bytesArriveInOrderAndEachDirectionEndsSeparately() throws IOException {
    byte[] sent = new byte[300_000];
    new Random(1).nextBytes(sent);
    try (ServerSocket server = DelayRelay.listen(DelayRelay.BACK, 0);
        DelayRelay relay = new DelayRelay(server.getLocalPort(), ROUND_TRIP);
        Socket near = new Socket(DelayRelay.FRONT, server.getLocalPort());
        Socket far = server.accept()) {
      near.setSoTimeout(60_000);
      far.setSoTimeout(60_000);
      near.getOutputStream().write(sent);
      near.shutdownOutput();
      assertArrayEquals(sent, far.getInputStream().readAllBytes());
      far.getOutputStream().write(7);
      assertEquals(7, near.getInputStream().read());
    }
  }
}
