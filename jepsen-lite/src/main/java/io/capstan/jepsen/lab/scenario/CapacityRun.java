package io.capstan.jepsen.lab.scenario;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.bench.ClosedLoop;
import io.capstan.client.bench.Tally;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.CpuGroups;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/** The measurement of one cluster's peak throughput, with one shard per node. */
record CapacityRun(int nodes, CapacityLab.Settings settings, LabReport report) {
  private static final int KEYS = 10_000;
  private static final int VALUE_BYTES = 100;

  /** Larger than the default, so that the JVM options alone select the JIT compilers. */
  private static final int HEAP_MEBIBYTES = 512;

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  /** The result of one workload. CPU usage is in cores. */
  record Sample(
      long operations,
      long failures,
      double perSecond,
      DoubleSummaryStatistics nodeCores,
      double clientCores) {
    /** Returns the busiest node's CPU time per operation of the whole cluster. */
    double busiestMicros() {
      return 1e6 * nodeCores.getMax() / perSecond;
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%.0f ops/s, %d failed, busiest node %.1f us/op, nodes %.2f to %.2f cores, client %.2f",
          perSecond,
          failures,
          busiestMicros(),
          nodeCores.getMin(),
          nodeCores.getMax(),
          clientCores);
    }
  }

  /** Starts the cluster, warms it up, caps its nodes if requested, and measures each workload. */
  Map<String, Sample> run(Path directory, boolean capped) throws IOException, InterruptedException {
    try (CpuGroups groups = new CpuGroups();
        LabCluster cluster = start(directory, groups, capped)) {
      new Resharder(cluster.client())
          .rebalance(nodes); // formation leaves the replica counts uneven
      new Members(cluster.client()).awaitMoved();
      Map<String, Workload> workloads = workloads(cluster.client());
      // The nodes share the CPUs, so equal JIT compilation takes a time proportional to their
      // number.
      Duration warmUp = settings.warmUpPerNode().multipliedBy(nodes).dividedBy(workloads.size());
      for (Workload workload : workloads.values()) {
        var unused = measure(cluster, workload, warmUp);
      }
      groups.limit(settings.quota(), settings.period());
      Map<String, Sample> samples = new TreeMap<>();
      for (Map.Entry<String, Workload> workload : workloads.entrySet()) {
        Sample sample = measure(cluster, workload.getValue(), settings.length());
        report.put(workload.getKey() + "_" + nodes + "_nodes", sample);
        samples.put(workload.getKey(), sample);
      }
      return samples;
    }
  }

  private LabCluster start(Path directory, CpuGroups groups, boolean capped) throws IOException {
    ProcessCluster cluster =
        new ProcessCluster(
            directory,
            "capacity",
            nodes,
            ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES),
            Map.of("strong-shards", Integer.toString(nodes)),
            new LoopbackNetwork());
    for (ServerProcess node : List.copyOf(cluster.nodes())) {
      List<String> launcher = new ArrayList<>(capped ? groups.create(node.id()) : List.of());
      launcher.addAll(List.of("env", "JDK_JAVA_OPTIONS=" + settings.jvmOptions()));
      cluster.add(node.plan().at(NodePlan.HOST, launcher));
    }
    return new LabCluster(cluster, CapstanClient.builder().deadline(DEADLINE));
  }

  private Map<String, Workload> workloads(CapstanClient client) throws InterruptedException {
    Map<String, Workload> workloads = new TreeMap<>();
    for (String keyspace : List.of("strong", "eventual")) {
      Level level = keyspace.equals("strong") ? Level.STRONG : Level.EVENTUAL;
      AsyncKeyspace rows =
          client.keyspaceAsync(keyspace).with(RequestOptions.DEFAULT.withLevel(level));
      Workload puts = new Workload(rows, KEYS, 100, VALUE_BYTES);
      new BulkLoader(settings.inFlightPerNode(), Duration.ofMinutes(5)).writeOnce(puts::fillNext);
      workloads.put(keyspace + "_put", puts);
      workloads.put(keyspace + "_get", new Workload(rows, KEYS, 0, VALUE_BYTES));
    }
    return workloads;
  }

  /** Runs a closed loop, and measures all but the first fifth of the time. */
  private Sample measure(LabCluster cluster, Workload workload, Duration length)
      throws InterruptedException {
    ClosedLoop loop =
        new ClosedLoop(workload::next, nodes * settings.inFlightPerNode(), Ticker.system());
    loop.start();
    try {
      Await.sleep(length.dividedBy(5));
      return sample(cluster, loop, length.minus(length.dividedBy(5)));
    } finally {
      loop.stop();
      boolean unused = loop.awaitIdle(DEADLINE.toMillis());
    }
  }

  private static Sample sample(LabCluster cluster, ClosedLoop loop, Duration length) {
    List<DoubleSupplier> servers =
        cluster.nodes().nodes().stream()
            .map(node -> coresFromNow(((LocalProcess) node).handle()))
            .toList();
    DoubleSupplier client = coresFromNow(ProcessHandle.current());
    Tally tally = loop.newTally();
    long start = Ticker.system().nanos();
    Await.sleep(length);
    long operations = tally.latencies().count();
    return new Sample(
        operations,
        tally.failures().values().stream().mapToLong(Long::longValue).sum(),
        1e9 * operations / (Ticker.system().nanos() - start),
        servers.stream().mapToDouble(DoubleSupplier::getAsDouble).summaryStatistics(),
        client.getAsDouble());
  }

  /** Returns a meter of the average number of cores that a process has used since this call. */
  private static DoubleSupplier coresFromNow(ProcessHandle process) {
    LongSupplier cpuNanos = () -> process.info().totalCpuDuration().orElseThrow().toNanos();
    long used = cpuNanos.getAsLong();
    long start = Ticker.system().nanos();
    return () -> (double) (cpuNanos.getAsLong() - used) / (Ticker.system().nanos() - start);
  }
}
