package io.capstan.client.shell.data;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.bench.BenchPage;
import io.capstan.client.bench.ClosedLoop;
import io.capstan.client.bench.Distribution;
import io.capstan.client.bench.Measurement;
import io.capstan.client.bench.OpenLoop;
import io.capstan.client.bench.Tally;
import io.capstan.client.bench.Workload;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Amounts;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.client.shell.output.ProgressLine;
import io.capstan.limits.Limits;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv bench} command, which measures the throughput and latency of puts and gets. */
@Command(
    name = "bench",
    description = "Benchmarks puts and gets on this cluster.",
    footer = {
      "%nExamples:",
      "  kv bench                                  half puts, half gets, 64 in flight",
      "  kv bench --puts 100 --in-flight 256 --seconds 30 --warm-up 60",
      "  kv bench --gets 100 --level eventual --json",
      "  kv bench --gets 95 --distribution zipfian --rate 20000 --html bench.html",
      "%nWithout --rate, each response triggers the next operation. That finds the peak"
          + " throughput,",
      "but hides stalls. With --rate, latency is measured from each operation's scheduled start.",
      "%nWrites keys with the prefix bench: to the keyspace. In its first minute, a newly started",
      "server is slow because of JIT compilation: warm up before you compare."
    })
public final class BenchCommand implements Callable<Integer> {
  private static final int DEFAULT_IN_FLIGHT = 64;
  private static final int FILL_IN_FLIGHT = 256;
  private static final int BYTES_IN_FLIGHT_MAX = 32 << 20;
  private static final int RATE_MAX = 10_000_000;
  private static final int TICK_MILLIS = 1000;

  @Mixin private RequestFlags request = new RequestFlags();

  @ArgGroup private Mix mix = new Mix();

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      description =
          "Operations in flight; default: 64. With --rate, this is their maximum, and"
              + " the default is 65536 operations or 32 MiB of values.")
  private @Nullable Integer inFlight;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Starts N operations per second, regardless of latency (open loop).")
  private @Nullable Integer rate;

  @Option(
      names = "--distribution",
      paramLabel = "uniform|zipfian",
      description = "The key distribution; default: uniform.")
  private Distribution distribution = Distribution.UNIFORM;

  @Option(
      names = "--seconds",
      converter = Amounts.InSeconds.class,
      paramLabel = "N",
      defaultValue = "10",
      description = "How long to measure; default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warm-up",
      converter = Amounts.InSeconds.class,
      paramLabel = "N",
      defaultValue = "5",
      description = "Seconds of warm-up before measuring; default: ${DEFAULT-VALUE}.")
  private int warmUp;

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "100000",
      description = "Number of keys; default: ${DEFAULT-VALUE}.")
  private int keys;

  @Option(
      names = "--value-bytes",
      converter = Amounts.InBytes.class,
      paramLabel = "N",
      defaultValue = "100",
      description = "Length of the values; default: ${DEFAULT-VALUE}.")
  private int valueBytes;

  @Option(
      names = "--value-bytes-max",
      converter = Amounts.InBytes.class,
      paramLabel = "N",
      description = "Varies the value length from --value-bytes to N.")
  private @Nullable Integer valueBytesMax;

  @Option(names = "--html", paramLabel = "FILE", description = "Also writes a page with charts.")
  private @Nullable Path html;

  @Option(names = "--no-fill", description = "Does not write all keys before a run with gets.")
  private boolean noFill;

  private final Terminal terminal;
  private final Ticker ticker = Ticker.system();

  public BenchCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  private static final class Mix {
    @Option(
        names = "--puts",
        paramLabel = "PERCENT",
        description = "Percentage of puts; default: 50.")
    private @Nullable Integer puts;

    @Option(
        names = "--gets",
        paramLabel = "PERCENT",
        description = "Percentage of gets; default: 50.")
    private @Nullable Integer gets;

    int putPercent() {
      if (puts == null) {
        return gets == null ? 50 : 100 - gets;
      }
      return puts;
    }
  }

  @Override
  public Integer call() {
    requireRange("--puts or --gets", mix.putPercent(), 0, 100);
    requireRange("--in-flight", inFlight(), 1, CapstanClient.CALLS_UNDER_WAY_MAX);
    requireRange("--seconds", seconds, 1, 86_400);
    requireRange("--warm-up", warmUp, 0, 86_400);
    requireRange("--keys", keys, 1, Integer.MAX_VALUE);
    requireRange("--value-bytes", valueBytes, 0, Limits.VALUE_BYTES_MAX);
    requireRange("--value-bytes-max", valueBytesMax(), valueBytes, Limits.VALUE_BYTES_MAX);
    if (rate != null) {
      requireRange("--rate", rate, 1, RATE_MAX);
    }
    if (html != null) {
      writePage(html, "", StandardOpenOption.APPEND); // fail on a bad path before the run
    }
    if (request.receipt()) {
      throw CommandFailed.usage("kv bench has no receipts to show", "leave --receipt out");
    }
    return request.run(terminal, this::bench);
  }

  private int inFlight() {
    int fitting =
        Math.min(
            CapstanClient.CALLS_UNDER_WAY_MAX, BYTES_IN_FLIGHT_MAX / Math.max(1, valueBytesMax()));
    int byDefault = rate == null ? DEFAULT_IN_FLIGHT : Math.max(1, fitting);
    return inFlight == null ? byDefault : inFlight;
  }

  private int valueBytesMax() {
    return valueBytesMax == null ? valueBytes : valueBytesMax;
  }

  private int bench(Keyspace rows) {
    var workload =
        new Workload(
            rows.async(), keys, distribution, mix.putPercent(), valueBytes, valueBytesMax());
    try (var progress = new ProgressLine(terminal)) {
      if (mix.putPercent() < 100 && !noFill) {
        fill(workload, progress);
      }
      Measurement run = measure(workload, progress);
      progress.close();
      report(rows, run);
      return (run.result().operations() > 0 ? Exit.OK : Exit.UNAVAILABLE).code();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandFailed.unavailable("interrupted", "run it again");
    }
  }

  private void fill(Workload workload, ProgressLine progress) throws InterruptedException {
    var loop =
        new ClosedLoop(
            workload::fillNext,
            rate == null ? inFlight() : Math.min(inFlight(), FILL_IN_FLIGHT),
            ticker);
    Tally tally = loop.newTally();
    loop.start();
    while (!loop.awaitIdle(TICK_MILLIS)) {
      progress.show(String.format(Locale.ROOT, "writing keys: %,d", workload.filled()));
    }
    requireNoFinalFailure(loop);
    if (!tally.failures().isEmpty()) {
      terminal.warn("not all keys could be written: " + tally.failures());
    }
  }

  private Measurement measure(Workload workload, ProgressLine progress)
      throws InterruptedException {
    return Measurement.of(
        rate == null
            ? new ClosedLoop(workload::next, inFlight(), ticker)
            : new OpenLoop(workload::next, rate, inFlight(), ticker),
        warmUp,
        seconds,
        (warmingUp, second, interval) ->
            progress.show(
                String.format(
                    Locale.ROOT,
                    "%s %d/%d s: %,.0f operations/s, p99 %.1f ms, %,d failed",
                    warmingUp ? "warming up" : "measuring",
                    second,
                    warmingUp ? warmUp : seconds,
                    interval.operationsPerSecond(),
                    interval.p99Millis(),
                    interval.failures())));
  }

  private static void requireNoFinalFailure(ClosedLoop loop) {
    loop.finalFailure()
        .ifPresent(failure -> {
          throw failure;
        });
  }

  private void report(Keyspace rows, Measurement run) {
    if (request.json()) {
      JsonWriter.print(terminal.out(), run::writeTo);
    } else {
      run.result().print(terminal.out());
    }
    List<String> notes = new ArrayList<>(warnings(run));
    notes.forEach(terminal::warn);
    if (html != null) {
      notes.add(0, describe(rows));
      writePage(html, BenchPage.of(notes, run), StandardOpenOption.TRUNCATE_EXISTING);
    }
  }

  private List<String> warnings(Measurement run) {
    List<String> warnings = new ArrayList<>();
    if (rate != null && run.notStarted() > Math.max(1, rate / 10)) {
      warnings.add(
          String.format(
              Locale.ROOT,
              "the target rate was not reached: %,d scheduled operations were never sent, so"
                  + " latencies are understated",
              run.notStarted()));
    }
    if (!run.drained()) {
      warnings.add("some operations were still in flight long after the run ended");
    }
    return warnings;
  }

  private String describe(Keyspace rows) {
    Level.Kind level = rows.async().options().level().kind();
    return String.format(
        Locale.ROOT,
        "Keyspace %s, %s: %d %% puts of %s bytes, %,d keys (%s), %s, after %d s of warm-up.",
        rows.async().name(),
        level == Level.Kind.KEYSPACE_DEFAULT ? "at its default level" : "level " + level,
        mix.putPercent(),
        valueBytes == valueBytesMax() ? valueBytes : valueBytes + " to " + valueBytesMax(),
        keys,
        distribution.name().toLowerCase(Locale.ROOT),
        rate == null
            ? inFlight() + " in flight"
            : String.format(Locale.ROOT, "%,d operations per second", rate),
        warmUp);
  }

  private static void writePage(Path file, String page, StandardOpenOption how) {
    try {
      Files.writeString(file, page, StandardOpenOption.CREATE, StandardOpenOption.WRITE, how);
    } catch (IOException e) {
      throw CommandFailed.usage(
          "cannot write " + file + ": " + FileErrors.reason(e), "name another file with --html");
    }
  }

  private static void requireRange(String option, int value, int min, int max) {
    CommandFailed.requireRange(option, value, min, max, "see: kv bench --help");
  }
}
