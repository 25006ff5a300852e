package bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The load generator's command line. It exits with 1 if the store fails, or 2 for bad usage. */
@Command(name = "bench", description = "Measures a running store and appends JSON lines to a file.")
public final class Bench implements Callable<Integer> {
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
      description =
          "GET_PERCENT|scan|mixed|ycsb-LETTER|ttlSECONDS:BYTES:uniform|zipf:IN_FLIGHT[@RATE|@max], or idle")
  private List<Workload> cases = new ArrayList<>();

  @Option(names = "--pids", split = ",", description = "The servers, for their CPU usage.")
  private List<Long> pids = new ArrayList<>();

  @Option(names = "--keys", description = "The number of keys.")
  private int keys = 100_000;

  @Option(names = "--tags", description = "Give the keys hash tags, and scan within a tag.")
  private boolean tagged;

  @Option(names = "--delete", description = "First delete every key.")
  private boolean delete;

  @Option(names = "--load", description = "First write every key, with values of this size.")
  private @Nullable Integer loadBytes;

  @Option(names = "--mixed-warmup", description = "Seconds of unmeasured load before all cases.")
  private double mixedWarmUp;

  @Option(names = "--warmup", description = "Unmeasured seconds at the start of the first case.")
  private double firstWarmUp = 10;

  @Option(names = "--rewarm", description = "Unmeasured seconds at the start of each later case.")
  private double laterWarmUp = 5;

  @Option(names = "--measure", description = "Measured seconds of each case.")
  private double seconds = 15;

  @Option(names = "--windows", description = "Consecutive measurements of each case.")
  private int windows = 1;

  @Option(names = "--on-request", description = "Measure the cases whose indexes arrive on stdin.")
  private boolean onRequest;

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
      Dataset dataset = new Dataset(keys, tagged);
      CaseRunner runner =
          new CaseRunner(label, store, dataset, pids, Executors.newCachedThreadPool());
      prepare(store, dataset);
      warmUp(runner);
      if (onRequest) {
        serveRequests(runner);
      } else {
        for (int i = 0; i < cases.size(); i++) {
          runner.measure(
              cases.get(i), i == 0 ? firstWarmUp : laterWarmUp, seconds, windows, this::record);
          store.check();
        }
      }
      return 0;
    } catch (IllegalStateException e) {
      progress(e.toString());
      return 1;
    }
  }

  private void prepare(KvAdapter store, Dataset dataset) throws InterruptedException {
    int failed = delete ? dataset.writeEach(store::delete) : 0;
    if (loadBytes != null) {
      progress("loading " + keys + " keys");
      failed +=
          isYcsb()
              ? dataset.load(store, key -> store.ycsb(KvAdapter.YCSB_LOAD))
              : dataset.load(store, loadBytes);
    }
    if (failed > 0) {
      progress(failed + " keys could not be written");
    }
  }

  private boolean isYcsb() {
    return cases.stream().anyMatch(each -> each.mix().isYcsb());
  }

  /**
   * Lets the JIT compile a general load for half of the time, and then the paths of each case, such
   * as those of a lone request. Cases that leave expiring rows behind are omitted.
   */
  private void warmUp(CaseRunner runner) throws InterruptedException {
    if (mixedWarmUp <= 0) {
      return;
    }
    progress("warming up for " + Math.round(mixedWarmUp) + " s");
    List<Workload> own =
        cases.stream().filter(each -> !each.isIdle() && each.mix().inserts() == 0).toList();
    runner.warmUp(
        isYcsb() ? cases.get(0) : generalLoad(), own.isEmpty() ? mixedWarmUp : mixedWarmUp / 2);
    for (Workload each : own) {
      runner.warmUp(each, mixedWarmUp / 2 / own.size());
    }
  }

  /** Returns a load of puts, gets and, if a case needs them, scans. Rows keep their size. */
  private Workload generalLoad() {
    int bytes =
        cases.stream()
            .filter(each -> !each.isIdle())
            .mapToInt(Workload::valueBytes)
            .findFirst()
            .orElse(100);
    int scans = cases.stream().anyMatch(each -> each.mix().scans() > 0) ? 10 : 0;
    return new Workload(new Mix("warm-up", 30, scans, 0, 0, 0), bytes, false, 128, 0);
  }

  private void serveRequests(CaseRunner runner) throws IOException, InterruptedException {
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    runner.awaitQuiet();
    System.out.println("ready");
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      Measurement interval = runner.interval(cases.get(Integer.parseInt(line)), seconds);
      runner.store().check();
      record(interval);
      System.out.println("ready");
    }
  }

  private void record(Measurement measurement) throws IOException {
    Files.writeString(out, measurement.toJson() + "\n", CREATE, APPEND);
    progress(measurement.describe());
  }

  private void progress(String message) {
    System.out.println("  " + label + ": " + message);
  }
}
