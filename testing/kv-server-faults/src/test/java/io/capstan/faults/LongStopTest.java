package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LongStopTest {
  @TempDir Path directory;

  private long nanos;

  private static Seams inject(String argument) {
    FaultProvider stops =
        ServiceLoader.load(FaultProvider.class).stream()
            .filter(provider -> provider.type() == LongStop.class)
            .findFirst()
            .orElseThrow()
            .get();
    return stops.inject(new Fault("stop", argument), Seams.system()).orElseThrow();
  }

  @Test
  void theControlFileMovesTimeForwardButNeverBack() throws IOException {
    Path file = directory.resolve("stop");
    JumpingTicker ticker = new JumpingTicker(() -> nanos, file);
    assertEquals(0, ticker.nanos());
    assertEquals("0", Files.readString(directory.resolve("stop.seen")));
    for (String said : new String[] {"660000", "5"}) {
      Files.writeString(file, said);
      nanos += Duration.ofMillis(20).toNanos();
      assertEquals(nanos + Duration.ofMinutes(11).toNanos(), ticker.nanos());
      assertEquals("660000", Files.readString(directory.resolve("stop.seen")));
    }
  }

  @Test
  void aTenMinutePauseLimitIsShortenedButAOneDayLimitIsNot() {
    Seams machine = inject(directory.resolve("stop").toString());
    Duration ten = Duration.ofMinutes(10);
    Duration never = Duration.ofDays(1);
    assertEquals(Duration.ofSeconds(3), machine.substitutes().pauseMax(ten));
    assertEquals(never, machine.substitutes().pauseMax(never));
  }

  @Test
  void aMissingArgumentOrAnInvalidFileIsRefused() throws IOException {
    assertThrows(ConfigException.class, () -> inject(""));
    Path file = Files.writeString(directory.resolve("stop"), "long");
    assertThrows(ConfigException.class, () -> inject(file.toString()));
  }
}
