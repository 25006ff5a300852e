package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import java.time.Duration;
import java.util.Optional;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;

class LongPauseTest {
  private final FaultProvider pauses =
      ServiceLoader.load(FaultProvider.class).stream()
          .filter(provider -> provider.type() == LongPause.class)
          .findFirst()
          .orElseThrow()
          .get();

  private Optional<Seams> inject(String name, String argument) {
    return pauses.inject(new Fault(name, argument), Seams.system());
  }

  @Test
  void theFaultSetsTheMaximumPause() {
    Seams machine = inject("long-pause", "2000").orElseThrow();
    assertEquals(Duration.ofSeconds(2), machine.substitutes().pauseMax(Duration.ofDays(1)));
  }

  @Test
  void otherFaultsAreLeftToOtherProviders() {
    assertEquals(Optional.empty(), inject("clock", "file"));
  }

  @Test
  void aPauseWithoutALengthIsRefused() {
    assertThrows(ConfigException.class, () -> inject("long-pause", ""));
    assertThrows(ConfigException.class, () -> inject("long-pause", "2s"));
  }
}
