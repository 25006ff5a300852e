package io.capstan.client.shell.data;

import io.capstan.client.shell.output.Durations;
import io.capstan.limits.Limits;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** The {@code --ttl} option. By default, rows never expire. */
public final class TtlFlag {
  private static final Duration MAX = Duration.ofMillis(Limits.TTL_MILLIS_MAX);

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      converter = Ttl.class,
      description = "Time to live, such as 30s, 12h or 7d; default: no expiry.")
  private Duration ttl = Duration.ZERO;

  /** Returns the TTL, or zero for no expiry. */
  Duration ttl() {
    return ttl;
  }

  boolean given() {
    return !ttl.isZero();
  }

  /** A parser for durations up to the maximum TTL. */
  public static final class Ttl implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Durations.parse(text, MAX);
    }
  }
}
