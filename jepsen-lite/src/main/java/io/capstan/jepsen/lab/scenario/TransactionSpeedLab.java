package io.capstan.jepsen.lab.scenario;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Network;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.scenario.TransactionLoad.Meter;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * A lab that compares the latency of two-shard transactions with that of a put, and the throughput
 * of contended workloads with that of uncontended ones.
 */
public final class TransactionSpeedLab implements Lab {
  private static final double RATIO_MAX = 3;
  private static final String LATENCY = "latency";
  private static final String DELAY = "KV_TRANSACTION_DELAY_MS";
  private static final int NODES = 3;
  private static final int COLD_ACCOUNTS = 999;
  private static final int WARM_UP_THREADS = 4;

  /** A heap above the default makes a node use both JIT compilers, as in {@code kv up}. */
  private static final int C2_HEAP_MEBIBYTES = 1024;

  /** The number of consecutive samples of one kind, so that each kind pays for its own cleanup. */
  private static final int SERIES = 50;

  /** Lets a transaction's intent resolve, which would otherwise slow the next sample. */
  private static final Duration SAMPLE_PAUSE = Duration.ofMillis(15);

  @Override
  public String name() {
    return "transaction-speed";
  }

  @Override
  public String description() {
    return "a two-shard transaction takes at most 3 times a put; contention causes no collapse";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(4);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) {
    LabReport report = new LabReport(context);
    int warmUp = report.setting("KV_TRANSACTION_WARM_UP_SECONDS", brief ? 5 : 30);
    int rounds = report.setting("KV_TRANSACTION_ROUNDS", brief ? 2 : 3);
    Duration interval = Duration.ofMillis(report.setting("KV_TRANSACTION_INTERVAL_MS", 2500));
    List<String> chosen = chosenRows(report, brief);
    ServerJvm jvm = jvm(report.setting("KV_TRANSACTION_COMPILERS", 1));
    Map<String, String> settings =
        Map.of("strong-shards", Integer.toString(TransferAccounts.SHARDS));
    Duration delay = Duration.ofMillis(report.optionalSetting(DELAY));
    try (Network network =
            delay.isZero()
                ? new LoopbackNetwork()
                : ProxyNetwork.forAnyClient(Randoms.seeded(seed), Ticker.system());
        LabCluster cluster =
            new LabCluster(context.directory(), name(), NODES, jvm, settings, network)) {
      if (network instanceof FaultyNetwork proxies) {
        proxies.disturb(proxies.links(), new Disturbance.Delay(delay, Duration.ZERO));
      }
      Run run = new Run(cluster, report, seed);
      try (TransactionLoads loads = new TransactionLoads(cluster, run.view)) {
        var rows = TransactionLoads.ROWS.stream().filter(chosen::contains).map(loads::row).toList();
        run.warmUp(warmUp, rows.stream().flatMap(List::stream).toList());
        if (chosen.contains(LATENCY)) {
          run.measureLatency("", () -> Await.sleep(SAMPLE_PAUSE), brief ? 5 : 15, !brief);
          run.measureLatency("back_to_back_", () -> {}, brief ? 2 : 10, !brief);
        }
        long commits = 0;
        for (List<TransactionLoad> row : rows) {
          commits += run.compare(row, rounds, interval, !brief);
        }
        run.checkTotal(loads.balanceTotal());
        return report.outcome(commits, run.problems);
      }
    }
  }

  private static List<String> chosenRows(LabReport report, boolean brief) {
    List<String> all = Stream.concat(Stream.of(LATENCY), TransactionLoads.ROWS.stream()).toList();
    return report.choices("KV_TRANSACTION_ROWS", all, brief ? List.of(LATENCY, "transfers") : all);
  }

  /** Returns the nodes' JVM. On a small machine, C2 competes with the measurement for minutes. */
  static ServerJvm jvm(int compilers) {
    return compilers == 1
        ? ServerJvm.ofThisProcess()
        : ServerJvm.ofThisProcess().withHeap(C2_HEAP_MEBIBYTES);
  }

  /** An operation on a given account and the next one, with its latencies. */
  private record Timed(String name, IntConsumer operation, List<Long> nanos) {
    Timed(String name, IntConsumer operation) {
      this(name, operation, new ArrayList<>());
    }

    double medianMillis() {
      return nanos.stream().sorted().toList().get(nanos.size() / 2) / 1e6;
    }
  }

  /** The phases of one seed. */
  private static final class Run {
    private final Ticker ticker = Ticker.system();
    private final List<String> problems = new ArrayList<>();
    private final LabCluster cluster;
    private final LabReport report;
    private final long seed;
    private final ClusterView view;

    Run(LabCluster cluster, LabReport report, long seed) {
      this.cluster = cluster;
      this.report = report;
      this.seed = seed;
      cluster.client().connect(Duration.ofMinutes(1));
      this.view = cluster.client().cluster().toCompletableFuture().join();
    }

    void warmUp(int seconds, List<TransactionLoad> loads) {
      Duration each = Duration.ofSeconds(seconds).dividedBy(loads.size() + 1);
      TransactionLoad.inParallel(
          WARM_UP_THREADS, i -> sample("warm" + i + "-", (int) each.toSeconds(), () -> {}));
      loads.forEach(load -> new Meter(load, cluster).run(each, seed));
    }

    /** Reports the ratios, and judges them if the nodes are warm. */
    void measureLatency(String prefix, Runnable pause, int seconds, boolean judged) {
      List<Timed> kinds = sample("cold", seconds, pause);
      Timed put = kinds.get(0);
      report.put(prefix + "samples", put.nanos.size());
      kinds.forEach(kind -> report.put(prefix + kind.name + "_median_ms", kind.medianMillis()));
      for (Timed kind : kinds.subList(1, kinds.size())) {
        double ratio = kind.medianMillis() / put.medianMillis();
        report.put(prefix + kind.name + "_ratio", ratio);
        if (judged && ratio > RATIO_MAX) {
          problems.add("%s takes %.2f times as long as a put".formatted(prefix + kind.name, ratio));
        }
      }
    }

    /** Interleaves the operations, so that the machine's load affects them equally. */
    private List<Timed> sample(String prefix, int seconds, Runnable pause) {
      CapstanClient client = cluster.client();
      TransferAccounts accounts = TransferAccounts.named(prefix, COLD_ACCOUNTS, view);
      List<Timed> kinds =
          List.of(
              new Timed("put", i -> accounts.put(client, i)),
              new Timed("two_writes", i -> accounts.writeTwo(client, i, i + 1)),
              new Timed("transfer", i -> accounts.transfer(client, i, i + 1)));
      long end = endAfter(seconds);
      for (int i = 0; i < SERIES * kinds.size() || ticker.nanos() - end < 0; i++) {
        Timed kind = kinds.get(i / SERIES % kinds.size());
        long start = ticker.nanos();
        kind.operation.accept(4 * i); // the stride cycles through the shards
        kind.nanos.add(ticker.nanos() - start);
        pause.run();
      }
      return kinds;
    }

    /** Alternates between a row's workloads, and returns the number of their commits. */
    long compare(List<TransactionLoad> row, int rounds, Duration interval, boolean warm) {
      List<Meter> meters = row.stream().map(load -> new Meter(load, cluster)).toList();
      for (int round = 0; round < rounds; round++) {
        for (Meter meter : meters) {
          meter.run(interval, seed * rounds + round);
        }
      }
      for (Meter meter : meters) {
        meter.report(meters.get(0), report);
        if (meter.name().equals(TransactionLoads.CONTENDED_TRANSFERS)) {
          meter.reportFairness(report);
        }
        meter.judge(meters.get(0), warm, problems);
      }
      return meters.stream().mapToLong(Meter::commits).sum();
    }

    private void checkTotal(long total) {
      report.put("balance_total", total);
      if (total != 0) {
        problems.add("the balances add up to " + total + " instead of 0");
      }
    }

    private long endAfter(int seconds) {
      return ticker.nanos() + TimeUnit.SECONDS.toNanos(seconds);
    }
  }
}
