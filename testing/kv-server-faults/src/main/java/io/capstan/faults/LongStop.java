package io.capstan.faults;

import io.capstan.runtime.Ticker;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The fault {@code stop=FILE}, which makes a suspension of a few seconds ({@code SIGSTOP}) appear
 * to last eleven minutes. Before resuming the process, the test writes the new ticker offset in
 * milliseconds to the file ({@link JumpingTicker}). Ratis reads the system time itself, so if its
 * pause limit is below eleven minutes, the limit is set to three seconds.
 *
 * <p>The wall clock is unaffected and still agrees with the other nodes' clocks afterward.
 */
public final class LongStop implements FaultProvider {
  private static final String NAME = "stop";
  private static final Duration LENGTH = Duration.ofMinutes(11);
  private static final Duration SHORTENED_LIMIT = Duration.ofSeconds(3);

  @Override
  public Optional<Seams> inject(Fault fault, Seams machine) {
    if (!fault.name().equals(NAME)) {
      return Optional.empty();
    }
    if (fault.argument().isEmpty()) {
      throw new ConfigException("The fault stop requires a file with milliseconds: stop=FILE.");
    }
    Ticker ticker = ticker(Path.of(fault.argument()), machine);
    return Optional.of(machine.withTicker(ticker).with(new Shortened()));
  }

  private static Ticker ticker(Path file, Seams machine) {
    try {
      return new JumpingTicker(machine.ticker(), file);
    } catch (IllegalStateException e) {
      throw new ConfigException("The fault stop cannot be injected: " + e.getMessage(), e);
    }
  }

  private record Shortened() implements Substitutes {
    @Override
    public Duration pauseMax(Duration own) {
      return own.compareTo(LENGTH) < 0 ? SHORTENED_LIMIT : own;
    }
  }
}
