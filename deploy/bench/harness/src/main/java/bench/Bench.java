package bench;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The load generator's command line. It exits with 1 if the store fails, or 2 for bad usage. */
@Command(name = "bench", description = "Measures a running store and appends JSON lines to a file.")
public final class Bench implements Callable<Integer> {
  /** Exercises both puts and gets, so that the JIT compiles both paths before the first case. */
  private static final Workload MIXED_WARM_UP = new Workload(30, 100, false, 128, 0);

  /** The time for work caused by earlier requests to end before the idle case is measured. */
  private static final double QUIET_SECONDS = 15;

  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(40);

  @Option(names = "--adapter", required = true, description = "The class of the KvAdapter.")
  private String adapter;

  @Option(names = "--prop", description = "A property for the adapter.")
  private Map<String, String> properties = new LinkedHashMap<>();

  @Option(names = "--label", required = true, description = "The store's name in the results.")
  private String label;

  @Option(names = "--out", required = true, description = "The results file.")
  private Path out;

  @Option(
      names = "--cases",
      split = ",",
      description = "GET_PERCENT:BYTES:uniform|zipf:IN_FLIGHT[@RATE], or idle")
  private List<Workload> cases = new ArrayList<>();

  @Option(names = "--pids", split = ",", description = "The servers, for their CPU usage.")
  private List<Long> pids = new ArrayList<>();

  @Option(names = "--keys", description = "The number of keys.")
  private int keys = 100_000;

  @Option(names = "--load", description = "First write every key, with values of this size.")
  private @Nullable Integer loadBytes;

  @Option(names = "--mixed-warmup", description = "Seconds of puts and gets before all cases.")
  private double mixedWarmUp;

  @Option(names = "--warmup", description = "Unmeasured seconds at the start of the first case.")
  private double firstWarmUp = 10;

  @Option(names = "--rewarm", description = "Unmeasured seconds at the start of each later case.")
  private double laterWarmUp = 5;

  @Option(names = "--measure", description = "Measured seconds of each case.")
  private double seconds = 15;

  private final ExecutorService starter = Executors.newCachedThreadPool();

  private Bench() {}

  public static void main(String[] arguments) {
    // Exits explicitly because some clients leave non-daemon threads behind.
    System.exit(
        new CommandLine(new Bench())
            .registerConverter(Workload.class, Workload::parse)
            .setOverwrittenOptionsAllowed(true)
            .execute(arguments));
  }

  @Override
  public Integer call() throws ReflectiveOperationException, IOException, InterruptedException {
    KvAdapter store =
        Class.forName(adapter).asSubclass(KvAdapter.class).getConstructor().newInstance();
    store.open(properties);
    try (store) {
      Dataset dataset = new Dataset(keys);
      prepare(store, dataset);
      for (int i = 0; i < cases.size(); i++) {
        double warmUp = i == 0 ? firstWarmUp : laterWarmUp;
        Measurement measurement = measure(store, dataset, cases.get(i), warmUp, seconds);
        Files.writeString(out, measurement.toJson() + "\n", CREATE, APPEND);
        progress(measurement.describe());
      }
      return 0;
    } catch (IllegalStateException e) {
      progress(e.toString());
      return 1;
    }
  }

  private void prepare(KvAdapter store, Dataset dataset) throws IOException, InterruptedException {
    if (loadBytes != null) {
      progress("loading " + keys + " keys");
      int failed = dataset.load(store, loadBytes);
      if (failed > 0) {
        progress(failed + " keys could not be loaded");
      }
    }
    if (mixedWarmUp > 0) {
      progress("warming up for " + Math.round(mixedWarmUp) + " s");
      measure(store, dataset, MIXED_WARM_UP, 0, mixedWarmUp);
    }
  }

  private Measurement measure(
      KvAdapter store, Dataset dataset, Workload workload, double warmUp, double measured)
      throws IOException, InterruptedException {
    Loop loop =
        workload.rate() == 0
            ? new ClosedLoop(store, dataset, workload)
            : new OpenLoop(store, dataset, workload);
    loop.start(starter);
    Thread.sleep(Math.round((workload.isIdle() ? Math.max(warmUp, QUIET_SECONDS) : warmUp) * 1000));
    Usage before = Usage.now(pids);
    loop.nextInterval();
    Thread.sleep(Math.round(measured * 1000));
    Usage usage = Usage.now(pids).since(before);
    // An open loop also counts the operations still in flight, or a final stall would go unnoticed.
    Tally tally = workload.rate() == 0 ? loop.nextInterval() : loop.currentInterval();
    boolean drained = loop.stop(DRAIN_TIMEOUT);
    if (!loop.hasServed() && !workload.isIdle()) {
      throw new IllegalStateException(
          "no operation succeeded: " + tally.failures().last().orElse("no answer in time"));
    }
    return new Measurement(label, workload, dataset.size(), tally, usage, drained);
  }

  private void progress(String message) {
    System.out.println("  " + label + ": " + message);
  }
}
