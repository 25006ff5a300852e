package io.capstan.faults;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import java.time.Duration;
import java.util.Optional;

/**
 * The fault {@code long-pause=MILLIS}, which lowers Ratis's pause limit to MILLIS. Ratis closes the
 * Raft server when it detects that the process was suspended ({@code SIGSTOP}, a paused container)
 * for longer than that limit, normally many minutes. Ratis reads the system clock directly, so a
 * test cannot simulate such a pause and lowers the limit instead. Use at least one second, because
 * Ratis detects a pause by timing its own 300 ms sleep.
 */
public final class LongPause implements FaultProvider {
  private static final String NAME = "long-pause";

  @Override
  public Optional<Seams> inject(Fault fault, Seams machine) {
    return fault.name().equals(NAME)
        ? Optional.of(machine.with(new After(length(fault.argument()))))
        : Optional.empty();
  }

  private static Duration length(String argument) {
    if (!argument.matches("[1-9][0-9]{0,8}")) {
      throw new ConfigException(
          "The fault long-pause requires milliseconds: long-pause=2000; \"%s\" was given."
              .formatted(argument));
    }
    return Duration.ofMillis(Long.parseLong(argument));
  }

  private record After(Duration pause) implements Substitutes {
    @Override
    public Duration pauseMax(Duration own) {
      return pause;
    }
  }
}
