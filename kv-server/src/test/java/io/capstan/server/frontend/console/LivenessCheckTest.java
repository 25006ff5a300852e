package io.capstan.server.frontend.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LivenessCheckTest {
  private final AtomicLong nanos = new AtomicLong(-5);
  private final LivenessCheck liveness = new LivenessCheck(nanos::get);

  @Test
  void aProcessThatIsStillStartingIsAlive() {
    pass(LivenessCheck.SILENCE_MAX.multipliedBy(10));
    assertEquals(Optional.empty(), liveness.notLive());
  }

  @Test
  void livenessFailsWithoutHeartbeatsAndRecoversWithTheNext() {
    liveness.beat();
    pass(LivenessCheck.SILENCE_MAX);
    assertEquals(Optional.empty(), liveness.notLive());
    pass(Duration.ofSeconds(1));
    assertEquals(Optional.of("no background task has run for 31 s"), liveness.notLive());
    liveness.beat();
    assertEquals(Optional.empty(), liveness.notLive());
  }

  private void pass(Duration time) {
    nanos.addAndGet(time.toNanos());
  }
}
