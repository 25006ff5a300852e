package io.capstan.jepsen.demo;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The measurement of latency and staleness. A client in each region runs one {@link RequestLoop}
 * for each kind of request, while a writer in the leader's region keeps updating the rows that the
 * clients read. All run in this process, so their times come from one clock.
 */
final class Benchmark implements AutoCloseable {
  /** The writer's pause after each acknowledged put. The share of stale reads depends on it. */
  static final Duration WRITER_PAUSE = Duration.ofMillis(50);

  private static final Duration WARM_UP_PAUSE = Duration.ofMillis(20);
  private static final Duration PAUSE_MAX = Duration.ofMillis(400);

  /** The puts that write the rows which the gets read. */
  private static final List<DemoRequest> WRITES =
      List.of(
          DemoRequest.STRONG_PUT,
          DemoRequest.PUT_ONE,
          DemoRequest.PUT_MAJORITY,
          DemoRequest.PUT_LOCAL);

  private final RandomGenerator random = Randoms.system();
  private final DemoCluster cluster;
  private final RegionLayout layout;
  private final String leader;
  private final CapstanClient writer;
  private final Map<String, CapstanClient> clients = new LinkedHashMap<>();

  Benchmark(DemoCluster cluster) {
    this.cluster = cluster;
    this.layout = cluster.layout();
    this.leader = cluster.awaitLeader();
    this.writer = cluster.clientBeside(leader);
    for (String region : layout.regions()) {
      clients.put(region, cluster.clientBeside(layout.nodesIn(region).get(0)));
    }
  }

  /** Warms up, measures, and reports the results to the narrator. */
  void run(Narrator narrator, Duration warmUp, Duration length) {
    String home = layout.regionOf(leader);
    String away =
        layout.regions().stream().filter(name -> !name.equals(home)).findFirst().orElseThrow();
    narrator.note(
        "  Measuring from each region for %d s after a warm-up. The leader, %s, and a writer are in %s."
            .formatted(length.toSeconds(), leader, home));
    var unused = measure("warm-up/", warmUp, () -> WARM_UP_PAUSE);
    List<RegionalMeasurement> all = measure("measured/", length, this::randomPause);
    all.forEach(narrator::saw);
    narrator.note("  From " + away + ":");
    all.stream()
        .filter(cell -> cell.region().equals(away))
        .forEach(cell -> narrator.saw(cell.measured()));
    boolean moved = !cluster.awaitLeader().equals(leader);
    Duration delay = layout.roundTrip(away, home).dividedBy(2);
    narrator.saw(new Placement(away, home, moved, delay, delay.plus(cluster.proxyOverhead())));
  }

  /** Returns a random pause, which keeps the reads from synchronizing with the writer. */
  private Duration randomPause() {
    return scaled(Duration.ofNanos(random.nextLong(PAUSE_MAX.toNanos())));
  }

  /** Lengthens a pause for more nodes, which share this machine and all store each write. */
  private Duration scaled(Duration pause) {
    return pause.multipliedBy(layout.nodeCount()).dividedBy(layout.regions().size());
  }

  /** Runs all loops concurrently, on new rows whose keys start with the prefix. */
  private List<RegionalMeasurement> measure(
      String prefix, Duration length, Supplier<Duration> pause) {
    Map<String, CompletableFuture<RequestLoop>> writers = new HashMap<>();
    for (DemoRequest put : WRITES) {
      var loop = new RequestLoop(writer, put, prefix + put.key());
      writers.put(put.key(), start(loop, length, () -> scaled(WRITER_PAUSE)));
    }
    List<CompletableFuture<RegionalMeasurement>> results = new ArrayList<>();
    for (DemoRequest request :
        Stream.of(DemoRequest.values()).filter(DemoRequest::isMeasured).toList()) {
      clients.forEach((region, client) -> {
        // The measured puts have their own rows, so that each row that is read has one writer.
        String key = prefix + request.key() + (request.isPut() ? "/" + region : "");
        var running = start(new RequestLoop(client, request, key), length, pause);
        var puts = writers.getOrDefault(request.key(), running).thenApply(RequestLoop::history);
        results.add(
            running
                .thenCombine(puts, RequestLoop::measurement)
                .thenApply(measured ->
                    RegionalMeasurement.of(layout, region, layout.regionOf(leader), measured)));
      });
    }
    return results.stream().map(CompletableFuture::join).toList();
  }

  private static CompletableFuture<RequestLoop> start(
      RequestLoop loop, Duration length, Supplier<Duration> pause) {
    return CompletableFuture.runAsync(
            () -> loop.run(length, pause), task -> Threads.daemon("demo-loop", task).start())
        .thenApply(done -> loop);
  }

  @Override
  public void close() {
    writer.close();
    clients.values().forEach(CapstanClient::close);
  }
}
