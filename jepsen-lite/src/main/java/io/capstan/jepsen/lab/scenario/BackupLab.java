package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.bench.LatencyRecorder;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * A lab that takes backups while clients write to a STRONG and an EVENTUAL keyspace. It measures
 * the maximum write latency and the longest interval without an acknowledged write, before and
 * during each backup.
 */
public final class BackupLab implements LivenessLab {
  private static final int WRITES_PER_SECOND = 500;
  private static final int VALUE_BYTES = 1_000;
  private static final int HEAP_MEBIBYTES = 512;
  private static final long STALL_MILLIS_MAX = 200;
  private static final List<String> KEYSPACES = List.of("strong", "eventual");

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "backup";
  }

  @Override
  public String description() {
    return "writes continue while a backup is taken";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(3);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    int keys = brief ? 2_000 : 50_000;
    byte[] value = new byte[VALUE_BYTES];
    Randoms.seeded(seed).nextBytes(value);
    Map<String, String> results = new TreeMap<>();
    ServerJvm jvm = ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES);
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), jvm, Map.of()).watchedBy(context)) {
      List<AsyncKeyspace> keyspaces =
          KEYSPACES.stream().map(cluster.client()::keyspaceAsync).toList();
      LongFunction<CompletionStage<?>> write =
          number ->
              keyspaces
                  .get((int) (number % 2))
                  .put(("k" + number / 2 % keys).getBytes(UTF_8), value);
      new BulkLoader(256, Duration.ofMinutes(5)).writeUntilAcknowledged(2 * keys, write::apply);
      List<Stalls> stalls = List.of(new Stalls(), new Stalls());
      LongFunction<CompletionStage<?>> timed =
          number -> write.apply(number).thenRun(stalls.get((int) (number % 2))::answered);
      long longest = 0;
      long writes = 0;
      try (SteadyLoad load =
          new SteadyLoad(context.liveness().tracking(timed), WRITES_PER_SECOND, ticker)) {
        pause(brief ? 3 : 45);
        var unused = recordWindow("warm-up", load, stalls, new HashMap<>(), context);
        String backups = context.directory().resolve("backups").toAbsolutePath().toString();
        for (String backup : List.of("first", "second", "third")) {
          context.liveness().phase("between backups");
          pause(brief ? 1 : 8);
          context.liveness().phase(backup + " backup");
          var unusedToo = recordWindow("before-" + backup, load, stalls, results, context);
          cluster
              .nodes()
              .kv(
                  "n1",
                  List.of(
                      "backup",
                      "create",
                      backups,
                      "--timeout",
                      "30s",
                      "--server",
                      cluster.nodes().node("n1").address()));
          Noted during = recordWindow(backup, load, stalls, results, context);
          longest = Math.max(longest, during.stallMillis());
          writes += during.writes();
        }
        results.put("failures", Long.toString(load.failures()));
        boolean smooth = longest <= STALL_MILLIS_MAX && load.failures() == 0;
        return new Outcome(writes, smooth ? "smooth" : "stalled", smooth, results);
      }
    }
  }

  private record Noted(long writes, long stallMillis) {}

  /** Records and returns the measurements taken since the previous call. */
  private static Noted recordWindow(
      String when,
      SteadyLoad load,
      List<Stalls> stalls,
      Map<String, String> results,
      LabContext context) {
    LatencyRecorder latencies = load.takeLatencies();
    long stall = stalls.stream().mapToLong(Stalls::takeMillis).max().orElseThrow();
    long slowest = TimeUnit.NANOSECONDS.toMillis(latencies.maxNanos());
    results.put(when + "_stall_ms", Long.toString(stall));
    results.put(when + "_max_ms", Long.toString(slowest));
    context
        .progress()
        .accept(
            "%s: %,d writes, max latency %d ms, longest stall %d ms"
                .formatted(when, latencies.count(), slowest, stall));
    return new Noted(latencies.count(), stall);
  }

  /** Tracks the longest interval without an acknowledged write in one keyspace. Thread-safe. */
  private final class Stalls {
    private long lastNanos = ticker.nanos();
    private long longestNanos;

    synchronized void answered() {
      long now = ticker.nanos();
      longestNanos = Math.max(longestNanos, now - lastNanos);
      lastNanos = now;
    }

    synchronized long takeMillis() {
      long longest = Math.max(longestNanos, ticker.nanos() - lastNanos);
      longestNanos = 0;
      return TimeUnit.NANOSECONDS.toMillis(longest);
    }
  }

  private void pause(int seconds) {
    boolean unused = new Poll(ticker, Duration.ofSeconds(seconds)).pause();
  }
}
