package io.capstan.jepsen.lab.load;

import io.capstan.client.bench.Workload;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A fixed-rate load of reads and writes at quorum ONE on an EVENTUAL keyspace, from one client per
 * node on one side of a partition. Not thread-safe.
 */
public final class SideLoad implements AutoCloseable {
  private static final int VALUE_BYTES = 200;
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  private final String name;
  private final SideClients clients;
  private final SteadyLoad reads;
  private final SteadyLoad writes;

  /** Starts {@code perSecond} reads, and as many writes, per second. */
  public SideLoad(
      String name,
      List<String> nodes,
      LabCluster cluster,
      ProxyNetwork network,
      int rows,
      double perSecond) {
    this.name = name;
    clients = new SideClients(nodes, cluster, network);
    reads = new SteadyLoad(workloads(rows, 0), perSecond, Ticker.system());
    writes = new SteadyLoad(workloads(rows, 100), perSecond, Ticker.system());
  }

  private List<Workload> workloads(int rows, int putPercent) {
    return clients.all().stream()
        .map(client -> new Workload(SideClients.atQuorumOne(client), rows, putPercent, VALUE_BYTES))
        .toList();
  }

  /** Starts a new measurement window. */
  public void startWindow() {
    var unused = reads.startWindow();
    unused = writes.startWindow();
  }

  /** Returns the number of requests in the current measurement window. */
  public long requests() {
    return reads.currentWindow().due() + writes.currentWindow().due();
  }

  /** Returns the lower of the success ratios of reads and writes. */
  public double lowestSuccessRatio() {
    return Math.min(successRatio(reads.currentWindow()), successRatio(writes.currentWindow()));
  }

  private static double successRatio(SteadyLoad.Counts window) {
    return window.due() == 0 ? 0 : (double) window.served() / window.due();
  }

  /** Adds the success ratios to the results and reports them as progress. */
  public void report(Map<String, String> results, LabContext context) {
    report("reads", reads.currentWindow(), results, context);
    report("writes", writes.currentWindow(), results, context);
  }

  private void report(
      String what, SteadyLoad.Counts window, Map<String, String> results, LabContext context) {
    String percent = String.format(Locale.ROOT, "%.2f", 100 * successRatio(window));
    results.put("side_of_%s_%s_percent".formatted(name, what), percent);
    String why = window.firstFailure();
    context
        .progress()
        .accept(
            "side of %s: %s %% of %,d %s were served%s"
                .formatted(name, percent, window.due(), what, why.isEmpty() ? "" : "; " + why));
  }

  /** Stops sending and waits for the outstanding responses. */
  @Override
  public void close() {
    try (clients) {
      try (writes) {
        reads.close();
      }
      reads.currentWindow().awaitResponses(RESPONSE_TIMEOUT);
      writes.currentWindow().awaitResponses(RESPONSE_TIMEOUT);
    }
  }
}
