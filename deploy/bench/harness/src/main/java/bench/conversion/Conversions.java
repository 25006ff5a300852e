package bench.conversion;

import bench.report.Spread;
import io.capstan.client.CapstanClient;
import io.capstan.client.ScanRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The program behind {@code deploy/bench/conversion}. Its arguments are the seeds, the rows of the
 * large keyspace, the repetitions with the small one, the path of {@code kv}, and a scratch file.
 */
public final class Conversions {
  private static final List<String> MODES = List.of("eventual", "strong");

  /** On a saturated machine, a new kv process can need most of the default to connect. */
  private static final String TIMEOUT = "30s";

  private final CapstanClient client;
  private final String kv;
  private final String file;
  private long failures;

  /** The duration of a command, its effect on requests, and the pause that the cluster recorded. */
  private record Sample(double seconds, Traffic.Result requests, long pauseMillis) {
    double longestWriteMillis() {
      return requests.longestWriteMillis();
    }
  }

  private Conversions(CapstanClient client, String kv, String file) {
    this.client = client;
    this.kv = kv;
    this.file = file;
  }

  public static void main(String[] args) {
    try (CapstanClient client = CapstanClient.builder().seeds(args[0].split(",")).build()) {
      new Conversions(client, args[3], args[4])
          .run(Integer.parseInt(args[1]), Integer.parseInt(args[2]));
    }
  }

  private void run(int rows, int repetitions) {
    Traffic large = filled("large", rows);
    Traffic small = filled("small", rows / 10);
    System.err.println("warming up");
    MODES.forEach(mode -> convert(small, mode));
    failures = 0;
    List<List<Sample>> smallSamples = List.of(new ArrayList<>(), new ArrayList<>());
    for (int i = 0; i < 2 * repetitions; i++) {
      smallSamples.get(i % 2).add(convert(small, MODES.get(i % 2)));
    }
    System.out.println(
        "| to | rows | time | longest write | recorded pause | failed requests | export and load | time against those | longest write against a tenth |");
    System.out.println("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
    for (int i = 0; i < MODES.size(); i++) {
      compare(large, MODES.get(i), smallSamples.get(i));
    }
    if (failures > 0) {
      throw new IllegalStateException(failures + " requests failed during conversions");
    }
  }

  private void compare(Traffic large, String mode, List<Sample> small) {
    double byHand = exportAndLoad(large, mode);
    Sample sample = convert(large, mode);
    requireAllRows(large);
    System.out.println(row(mode, large.rows() / 10, small) + " | | |");
    System.out.printf(
        Locale.ROOT,
        "%s %.1f s | %.2f | %.2f |%n",
        row(mode, large.rows(), List.of(sample)),
        byHand,
        sample.seconds() / byHand,
        sample.longestWriteMillis() / median(small, Sample::longestWriteMillis));
  }

  private static String row(String mode, int rows, List<Sample> samples) {
    return String.format(
        Locale.ROOT,
        "| %s | %,d | %.1f s | %,.0f ms | %,.0f ms | %d |",
        mode.toUpperCase(Locale.ROOT),
        rows,
        median(samples, Sample::seconds),
        median(samples, Sample::longestWriteMillis),
        median(samples, Sample::pauseMillis),
        samples.stream().mapToLong(sample -> sample.requests().failures()).sum());
  }

  private static double median(List<Sample> samples, ToDoubleFunction<Sample> figure) {
    return Spread.of(samples.stream().mapToDouble(figure)).orElseThrow().median();
  }

  private Traffic filled(String name, int rows) {
    System.err.printf(Locale.ROOT, "loading %,d rows%n", rows);
    kv("keyspace", "create", name, "--timeout", TIMEOUT).join();
    Traffic traffic = new Traffic(client.keyspaceAsync(name), rows);
    traffic.fill();
    return traffic;
  }

  private Sample convert(Traffic traffic, String mode) {
    System.err.printf(Locale.ROOT, "converting %,d rows to %s%n", traffic.rows(), mode);
    long startNanos = System.nanoTime();
    CompletableFuture<Double> seconds =
        kv("keyspace", "convert", traffic.name(), "--mode", mode, "--yes", "--timeout", TIMEOUT)
            .thenApply(done -> secondsSince(startNanos));
    Traffic.Result requests = traffic.runUntil(seconds);
    failures += requests.failures();
    var cluster = client.admin().latestCluster().toCompletableFuture().join();
    long pause = cluster.keyspace(traffic.name()).orElseThrow().getOrigin().getPauseMillis();
    return new Sample(seconds.join(), requests, pause);
  }

  /** Returns the seconds that a copy by hand takes, under the same requests. */
  private double exportAndLoad(Traffic traffic, String mode) {
    System.err.println("exporting and loading into " + mode);
    String copy = "loaded-" + mode;
    kv("keyspace", "create", copy, "--mode", mode, "--timeout", TIMEOUT).join();
    long startNanos = System.nanoTime();
    CompletableFuture<Double> seconds =
        kv("export", file, "-k", traffic.name())
            .thenCompose(done -> kv("load", file, "-k", copy, "--key", "0", "--value", "1"))
            .thenApply(done -> secondsSince(startNanos));
    var unused = traffic.runUntil(seconds);
    return seconds.join();
  }

  private void requireAllRows(Traffic traffic) {
    int[] found = {0};
    client
        .keyspace(traffic.name())
        .scan(ScanRange.all().keysOnly(true))
        .forEachRemaining(row -> found[0]++);
    if (found[0] != traffic.rows()) {
      throw new IllegalStateException(found[0] + " of " + traffic.rows() + " rows are left");
    }
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /** Starts a command, and returns a future that fails unless it succeeds. */
  private CompletableFuture<Void> kv(String... arguments) {
    List<String> command = Stream.concat(Stream.of(kv), Stream.of(arguments)).toList();
    try {
      return new ProcessBuilder(command)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .redirectError(ProcessBuilder.Redirect.INHERIT)
          .start()
          .onExit()
          .thenAccept(process -> {
            if (process.exitValue() != 0) {
              throw new IllegalStateException(command + " exited with " + process.exitValue());
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
