package io.capstan.jepsen.lab.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.lab.Installation;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.ResultLine;
import io.capstan.jepsen.lab.SeedRunner;
import io.capstan.jepsen.lab.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** Fixtures: a lab that records its seeds, a capturing terminal, and runners with fake clocks. */
public final class LabTestKit {
  public static final String COMMIT = "0123456789abcdef0123456789abcdef01234567";

  final ByteArrayOutputStream out = new ByteArrayOutputStream();
  final ByteArrayOutputStream err = new ByteArrayOutputStream();
  public final List<Long> ran = new ArrayList<>();

  /** A clock that advances by one second on each read. */
  private final AtomicLong nanos = new AtomicLong();

  public Terminal terminal() {
    return new Terminal(
        new ByteArrayInputStream(new byte[0]),
        new Output(out),
        new PrintStream(err, true, UTF_8),
        Terminal.Interactive.NONE,
        Map.of());
  }

  /** Returns a lab that fails on seeds divisible by {@code badModulo}. */
  public Lab lab(long badModulo) {
    return lab(seed ->
        new Outcome(
            10, seed % badModulo == 0 ? "BAD" : "GOOD", seed % badModulo != 0, Map.of("k", "v")));
  }

  public interface Body {
    Outcome run(long seed) throws Exception;
  }

  public Lab lab(Body body) {
    return new Lab() {
      @Override
      public String name() {
        return "trial";
      }

      @Override
      public String description() {
        return "nothing";
      }

      @Override
      public Duration typicalDuration() {
        return Duration.ofSeconds(7);
      }

      @Override
      public Seeds defaultSeeds() {
        return new Seeds(1, 3);
      }

      @Override
      public Outcome run(long seed, boolean brief, LabContext context) throws Exception {
        ran.add(seed);
        return body.run(seed);
      }
    };
  }

  public SeedRunner attempt(Lab lab, String commit) {
    return new SeedRunner(
        lab,
        commit,
        () -> Duration.ofSeconds(nanos.incrementAndGet()).toNanos(),
        () -> Instant.parse("2026-01-02T03:04:05.678Z"),
        new PrintStream(err, true, UTF_8),
        false);
  }

  public ResultLine line(long seed) {
    Outcome outcome = new Outcome(10, "GOOD", true, Map.of("a", "1", "b", "ü\n"));
    Instant begun = Instant.parse("2026-01-02T03:04:05Z");
    return new ResultLine("trial", COMMIT, seed, outcome, Duration.ofMillis(1234), "17.0.1", begun);
  }

  /** Runs the lab command through kv's command-line parser, and returns the exit code. */
  int kv(Labs labs, Installation installation, String... words) {
    out.reset();
    err.reset();
    return Kv.commandLine(
            terminal(),
            "lab",
            Map.of("lab", terminal -> LabCommand.create(terminal, labs, installation)))
        .execute(words);
  }

  String out() {
    return out.toString(UTF_8);
  }

  public String err() {
    return err.toString(UTF_8);
  }
}
