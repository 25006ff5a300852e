package bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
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

  @Option(names = "--until-level", description = "End that load when its rate has leveled off.")
  private boolean untilLevel;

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

  @Option(names = "--sustained", description = "Include deferred work in each requested interval.")
  private boolean sustained;

  @Option(names = "--metrics", split = ",", description = "The URLs of Capstan's admin ports.")
  private List<URI> nodes = new ArrayList<>();

  @Option(
      names = "--expiry",
      description = "Run a cycle of expiry for each window; this metric counts the removed rows.")
  private @Nullable String expiryMetric;

  /** The fields that every result gets. */
  private final Map<String, Object> commonFields = new LinkedHashMap<>();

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
      if (expiryMetric != null) {
        measureExpiry(runner, expiryMetric);
        return 0;
      }
      warmUp(new WarmUp(runner, cases)::run);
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

  private void warmUp(WarmUp.Window window) throws InterruptedException {
    if (untilLevel) {
      progress("warming up until the rate has leveled off");
      commonFields.putAll(WarmUp.untilLevel(window, mixedWarmUp));
      progress("warmed up for " + commonFields.get("warm_up_s") + " s");
    } else if (mixedWarmUp > 0) {
      progress("warming up for " + Math.round(mixedWarmUp) + " s");
      var unused = window.run(mixedWarmUp);
    }
  }

  private void measureExpiry(CaseRunner runner, String metric)
      throws IOException, InterruptedException {
    ExpiryCycles cycles =
        new ExpiryCycles(runner, cases.get(0), () -> NodeMetrics.read(nodes).of(metric));
    warmUp(cycles::warmUp);
    commonFields.put("sustained", true);
    cycles.measure(windows, this::record);
    cycles.measureContinuous(seconds, this::record);
  }

  private void serveRequests(CaseRunner runner) throws IOException, InterruptedException {
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    runner.awaitQuiet();
    System.out.println("ready");
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      Workload workload = cases.get(Integer.parseInt(line));
      Measurement interval =
          sustained ? runner.sustained(workload, seconds) : runner.interval(workload, seconds);
      runner.store().check();
      record(interval, sustained ? pendingWork() : Map.of());
      if (sustained) {
        runner.awaitQuiet(); // A node measures its keyspaces after its metrics have been read.
      }
      System.out.println("ready");
    }
  }

  /** Returns the fields of a sustained interval, with the work that the nodes have left undone. */
  private Map<String, Object> pendingWork() throws IOException {
    Map<String, Object> fields = new LinkedHashMap<>(Map.of("sustained", true));
    if (!nodes.isEmpty()) {
      NodeMetrics metrics = NodeMetrics.read(nodes);
      fields.put("debt_bytes", metrics.of("capstan_storage_compaction_debt_bytes").getSum());
      fields.put("hints", metrics.of("capstan_eventual_hints_rows").getSum());
      fields.put("level_zero_files", metrics.of("capstan_storage_level_zero_files").getMax());
    }
    return fields;
  }

  private void record(Measurement measurement) throws IOException {
    record(measurement, Map.of());
  }

  private void record(Measurement measurement, Map<String, Object> more) throws IOException {
    Map<String, Object> fields = measurement.fields();
    fields.putAll(more);
    fields.putAll(commonFields);
    Files.writeString(out, Json.write(fields) + "\n", CREATE, APPEND);
    System.out.println("  " + measurement.label() + ": " + measurement.describe());
  }

  private void progress(String message) {
    System.out.println("  " + label + ": " + message);
  }
}
