package io.capstan.jepsen.lab;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.bench.Distribution;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Hours of puts and gets in both modes, while n2 and n3 are killed in turn, one each minute. No
 * acknowledged write may be lost. And n1, which runs all the time, must not hold more in the last
 * quarter of the run than a quarter above what it held in the second.
 */
final class SoakLab implements Lab {
  /** Says for how long it runs. */
  private static final String MINUTES = "KV_SOAK_MINUTES";

  private static final int MINUTES_USUAL = 240;

  /** In shorter runs the caches still fill, so growth is told and not judged. */
  private static final int MINUTES_JUDGED_MIN = 60;

  private static final int REQUESTS_PER_SECOND = 1_000;
  private static final int HEAP_MEBIBYTES = 512;
  private static final double GROWTH_MAX = 1.25;
  private static final Duration DOWN = Duration.ofSeconds(5);

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "soak";
  }

  @Override
  public String description() {
    return "four hours of load with a kill every minute lose no write and leak nothing";
  }

  @Override
  public Duration typical() {
    return Duration.ofMinutes(MINUTES_USUAL);
  }

  @Override
  public Seeds usual() {
    return Seeds.parse("1..1");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    int minutes =
        brief ? 1 : Integer.parseInt(System.getenv().getOrDefault(MINUTES, "" + MINUTES_USUAL));
    if (minutes < 1) {
      throw new IllegalArgumentException(MINUTES + " must be at least 1");
    }
    try (LabCluster cluster =
        new LabCluster(
            context.directory(),
            name(),
            ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES),
            Map.of())) {
      Duration each = Duration.ofSeconds(brief ? 15 : 60);
      return run(cluster, brief ? each : Duration.ofMinutes(minutes), each, context);
    }
  }

  /** A round takes longer than {@code each} when its node starts slowly; then there are fewer. */
  private Outcome run(LabCluster cluster, Duration length, Duration each, LabContext context)
      throws IOException, InterruptedException {
    List<Ledger> ledgers = new ArrayList<>();
    List<Supplier<CompletionStage<?>>> requests = new ArrayList<>();
    for (Keyspace rows : keyspaces(cluster.client())) {
      Ledger ledger = new Ledger(rows);
      Workload mixed = new Workload(rows.async(), 100_000, Distribution.ZIPFIAN, 30, 10, 1_000);
      ledgers.add(ledger);
      requests.addAll(List.of(ledger::write, mixed::next, mixed::next, mixed::next));
    }
    Map<String, List<Long>> held = new TreeMap<>();
    long acknowledged = 0;
    long lost = 0;
    long failed = 0;
    long begun = ticker.nanos();
    int rounds = 0;
    while (ticker.nanos() - begun < length.toNanos()) {
      failed += round(cluster, "n" + (2 + rounds % 2), requests, each);
      rounds++;
      for (Ledger ledger : ledgers) {
        acknowledged += ledger.acknowledged();
        lost += ledger.endRound();
      }
      Map<String, Long> now = new TreeMap<>(held(cluster));
      now.forEach((what, value) -> held.computeIfAbsent(what, any -> new ArrayList<>()).add(value));
      context
          .progress()
          .accept(
              "kill %d: %,d writes checked, %,d lost, %,d requests failed; n1 has %s"
                  .formatted(rounds, acknowledged, lost, failed, now));
    }
    Map<String, String> results = new TreeMap<>();
    boolean grows = false;
    for (Map.Entry<String, List<Long>> series : held.entrySet()) {
      long early = highest(series.getValue(), 1);
      long late = highest(series.getValue(), 3);
      results.put(series.getKey(), early + " to " + late);
      grows |= length.toMinutes() >= MINUTES_JUDGED_MIN && late > GROWTH_MAX * early;
    }
    results.put("kills", Integer.toString(rounds));
    results.put("lost_writes", Long.toString(lost));
    results.put("failures", Long.toString(failed));
    String verdict = lost > 0 ? "lost" : grows ? "grows" : "complete";
    return new Outcome(acknowledged, verdict, lost == 0 && !grows && acknowledged > 0, results);
  }

  private static List<Keyspace> keyspaces(CapstanClient client) {
    return List.of(
        client.keyspace("strong").with(RequestOptions.DEFAULT.withLevel(Level.STRONG)),
        client
            .keyspace("eventual")
            .with(RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(Quorum.MAJORITY)));
  }

  /** Answers with the number of requests that failed. */
  private long round(
      LabCluster cluster, String victim, List<Supplier<CompletionStage<?>>> requests, Duration each)
      throws InterruptedException {
    long begun = ticker.nanos();
    SteadyLoad.Stretch stretch;
    SteadyLoad load =
        new SteadyLoad(
            number -> requests.get((int) (number % requests.size())).get(),
            REQUESTS_PER_SECOND,
            ticker);
    try (load) {
      stretch = load.begin();
      boolean unused = new Poll(ticker, DOWN).pause();
      cluster.nodes().node(victim).kill();
      unused = new Poll(ticker, DOWN).pause();
      var unusedToo = cluster.start(victim);
      unused = new Poll(ticker, each.minusNanos(ticker.nanos() - begun)).pause();
    }
    stretch.awaitAnswers(Duration.ofMinutes(1));
    return load.failures();
  }

  /** What n1 holds after a full garbage collection. */
  private static Map<String, Long> held(LabCluster cluster)
      throws IOException, InterruptedException {
    ServerProcess node = cluster.nodes().node("n1");
    ProcessHandle process = ((LocalProcess) node).handle();
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process collection =
        new ProcessBuilder(jcmd.toString(), Long.toString(process.pid()), "GC.run")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    if (collection.waitFor() != 0) {
      throw new IOException(jcmd + " could not have n1 collect its garbage");
    }
    Footprint footprint = Footprint.of(process);
    return Map.of(
        "heap_mib", cluster.metric(node, "capstan_jvm_heap_used_bytes") >> 20,
        "resident_mib", footprint.residentMebibytes(),
        "threads", footprint.threads(),
        "files", footprint.files());
  }

  /** In a quarter of the run, from 0 on. */
  private static long highest(List<Long> series, int quarter) {
    int from = quarter * series.size() / 4;
    return Collections.max(
        series.subList(from, Math.max(from + 1, (quarter + 1) * series.size() / 4)));
  }
}
