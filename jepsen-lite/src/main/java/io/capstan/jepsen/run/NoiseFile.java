package io.capstan.jepsen.run;

import io.capstan.client.shell.output.JsonBinding;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.history.MalformedHistoryException;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The JSON format of {@link Noise}, a single object. Times are in nanoseconds on the clock of the
 * run's history. Values that were not measured are omitted.
 */
public final class NoiseFile {
  private static final JsonBinding<Stored> JSON =
      new JsonBinding<>(
          Stored.class,
          JsonBinding.asString(
              Stall.Source.class,
              word -> Stall.Source.valueOf(word.toUpperCase(Locale.ROOT)),
              Stall.Source::word));

  private record Stored(
      long hostLagNanos,
      @Nullable Long proxyLagNanos,
      @Nullable Integer pressurePercent,
      @Nullable Integer stealPercent,
      List<StoredStall> stalls) {}

  private record StoredStall(Stall.Source source, long fromNanos, long untilNanos) {}

  private NoiseFile() {}

  static void write(Noise noise, Writer out) throws IOException {
    Stored stored =
        new Stored(
            noise.hostLag().toNanos(),
            noise.proxyLag().map(Duration::toNanos).orElse(null),
            noise.pressurePercent().orElse(null),
            noise.stealPercent().orElse(null),
            noise.stalls().stream()
                .map(one -> new StoredStall(one.source(), one.fromNanos(), one.untilNanos()))
                .toList());
    RunJson.write(JSON, stored, out);
  }

  /**
   * Parses the format produced by {@link #write}.
   *
   * @throws MalformedHistoryException if the input is malformed; includes the line and column
   */
  public static Noise read(Reader in) throws IOException {
    Stored stored = RunJson.read(JSON, in);
    return new Noise(
        stored.stalls().stream()
            .map(one -> new Stall(one.source(), one.fromNanos(), one.untilNanos()))
            .toList(),
        Duration.ofNanos(stored.hostLagNanos()),
        Optional.ofNullable(stored.proxyLagNanos()).map(Duration::ofNanos),
        Optional.ofNullable(stored.pressurePercent()),
        Optional.ofNullable(stored.stealPercent()));
  }
}
