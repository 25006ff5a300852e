package io.capstan.jepsen.lab.scenario;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop workload of {@link TransactionSpeedLab}.
 *
 * @param ratioMin the required throughput relative to its row's baseline
 * @param reader a read that one more thread repeats meanwhile
 */
record TransactionLoad(
    String name, int callers, double ratioMin, Call call, @Nullable Runnable reader) {
  /** The start of each interval, in which queues form and throughput is not measured. */
  private static final Duration RAMP = Duration.ofMillis(500);

  private static final String ENTRIES = "capstan_raft_applied_entries_total";
  private static final String CONFLICTS = "capstan_transaction_conflicts_total";

  /** One commit. */
  @FunctionalInterface
  interface Call {
    /** Commits, and calls {@code onRun} whenever a transaction's body starts. */
    void run(int caller, RandomGenerator random, Runnable onRun);
  }

  TransactionLoad(String name, int callers, double ratioMin, Call call) {
    this(name, callers, ratioMin, call, null);
  }

  static void inParallel(int threads, IntConsumer task) {
    CompletableFuture.allOf(
            IntStream.range(0, threads)
                .mapToObj(i ->
                    CompletableFuture.runAsync(
                        () -> task.accept(i), work -> Threads.start("transactions-" + i, work)))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  /** The totals of a workload's intervals, which run one at a time. */
  static final class Meter {
    private final Ticker ticker = Ticker.system();
    private final TransactionLoad load;
    private final LabCluster cluster;
    private final LongAdder timedCommits = new LongAdder();
    private final LongAdder timedReads = new LongAdder();
    private final LongAdder commits = new LongAdder();
    private final LongAdder runs = new LongAdder();
    private final Map<Integer, Long> served = new ConcurrentHashMap<>();
    private final Map<Failure, Integer> failures = new ConcurrentSkipListMap<>();
    private double seconds;
    private long entries;
    private long conflicts;

    Meter(TransactionLoad load, LabCluster cluster) {
      this.load = load;
      this.cluster = cluster;
    }

    void run(Duration interval, long seed) {
      entries -= cluster.total(ENTRIES);
      conflicts -= cluster.total(CONFLICTS);
      long start = ticker.nanos() + RAMP.toNanos();
      long end = start + interval.toNanos();
      Runnable reader = load.reader;
      inParallel(
          load.callers + 1,
          caller -> {
            RandomGenerator random = Randoms.seeded(seed * load.callers + caller);
            if (caller < load.callers) {
              repeat(() -> commit(caller, random, end), start, end, timedCommits);
            } else if (reader != null) {
              repeat(reader, start, end, timedReads);
            }
          });
      seconds += interval.toNanos() / 1e9;
      entries += cluster.total(ENTRIES);
      conflicts += cluster.total(CONFLICTS);
    }

    private void commit(int caller, RandomGenerator random, long end) {
      load.call.run(caller, random, runs::increment);
      commits.increment();
      if (ticker.nanos() - end < 0) {
        served.merge(caller, 1L, Long::sum);
      }
    }

    /** Counts only the calls that finish before {@code end}, because contention fades afterward. */
    private void repeat(Runnable call, long start, long end, LongAdder count) {
      while (ticker.nanos() - end < 0) {
        try {
          call.run();
          long now = ticker.nanos();
          count.add(now - start >= 0 && now - end < 0 ? 1 : 0);
        } catch (CapstanException e) {
          failures.merge(e.failure(), 1, Integer::sum);
        }
      }
    }

    long commits() {
      return commits.sum();
    }

    private double rate() {
      return timedCommits.sum() / seconds;
    }

    /** Reports the totals. An attempt is a commit request, which not every run of a body sends. */
    void report(Meter baseline, LabReport report) {
      double all = Math.max(1, commits());
      report.put(load.name + "_per_second", rate());
      report.put(load.name + "_ratio", rate() / baseline.rate());
      report.put(load.name + "_failures", failures.isEmpty() ? "none" : failures);
      report.put(load.name + "_entries_per_commit", entries / all / cluster.nodes().nodes().size());
      if (runs.sum() > 0) {
        report.put(load.name + "_attempts_per_commit", 1 + conflicts / all);
        report.put(load.name + "_body_runs_per_commit", runs.sum() / all);
      }
      if (load.reader != null) {
        report.put(load.name + "_reads_per_second", timedReads.sum() / seconds);
      }
    }

    /** Reports how evenly the commits are divided among the callers. */
    void reportFairness(LabReport report) {
      long[] each =
          IntStream.range(0, load.callers)
              .mapToLong(i -> served.getOrDefault(i, 0L))
              .sorted()
              .toArray();
      report.put("commits_min", each[0]);
      report.put("commits_median", each[each.length / 2]);
      report.put("commits_max", each[each.length - 1]);
      report.put("commits_total", LongStream.of(each).sum());
      report.put("failures", failures.isEmpty() ? "none" : failures);
    }

    String name() {
      return load.name;
    }

    /** Adds the missed targets to {@code problems}. Ratios are judged only on warm nodes. */
    void judge(Meter baseline, boolean warm, List<String> problems) {
      if (!failures.isEmpty()) {
        problems.add(load.name + " had failures: " + failures);
      }
      if (load.ratioMin > 0 && served.size() < load.callers) {
        problems.add(
            "%d callers of %s committed nothing"
                .formatted(load.callers - served.size(), load.name));
      }
      if (warm && rate() < load.ratioMin * baseline.rate()) {
        problems.add(
            "%s is below %s times %s".formatted(load.name, load.ratioMin, baseline.load.name));
      }
    }
  }
}
