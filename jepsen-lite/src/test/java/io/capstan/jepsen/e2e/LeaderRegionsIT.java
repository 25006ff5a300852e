package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.network.Disturbance.Cut;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Moves leaders between three distant regions while a client in us writes. */
@Tag("slow")
@Tag("network")
class LeaderRegionsIT {
  private static final RegionLayout LAYOUT = RegionLayout.parse("eu,us,ap");
  private static final Await EVERY_WRITE = new Await(Ticker.system(), Duration.ofMillis(10));
  private static final int WRITES_MIN = 300;
  private static final byte[] COUNTER = "counter".getBytes(UTF_8);

  @RegisterExtension final Lab lab = new Lab();

  private ProxyNetwork network;
  private ProcessCluster cluster;
  private ClusterProbe probe;
  private CapstanClient client;
  private AsyncKeyspace keyspace;
  private int increments;

  @BeforeEach
  void start() {
    network =
        lab.closing(new ProxyNetwork(Randoms.seeded(1), Ticker.system(), false).inRegions(LAYOUT));
    cluster = lab.planned(Lab.CLUSTER, LAYOUT.nodeCount(), Map.of(), network);
    cluster.start();
    probe = lab.closing(new ClusterProbe(cluster, Lab.LONG_DEADLINE));
    client =
        lab.client(
            Lab.clientBuilder()
                .seeds(cluster.addresses())
                .region("us")
                .clientChannels(lab.closing(network.channelsBeside(LAYOUT.nodesIn("us").get(0)))));
    keyspace = client.keyspaceAsync("strong");
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void leadersFollowThePreferenceThroughAnOutageWithoutAFailedWrite() {
    writeUntilLedFrom("ap", "a preference", () -> prefer("ap"));
    writeUntilLedFrom("us", "a new preference", () -> prefer("us"));
    writeUntilLedFrom("us", "no change", () -> {});
    writeUntilLedFrom("us", "large values", this::putLargeValues);
    writeUntilLedFrom("eu", "a new preference", () -> prefer("eu", "ap"));
    writeUntilLedFrom("ap", "a cut", () -> network.disturb(network.linksAround("eu"), new Cut()));
    writeUntilLedFrom("eu", "the heal", network::heal);
    writeUntilLedFrom("ap", "a shutdown", () -> cluster.node("n1").stop());
    assertEquals(increments + 1, Lab.get(keyspace.increment(COUNTER, 1)).value().value());
  }

  private void prefer(String... regions) {
    Lab.get(client.admin().setLeaderRegions(List.of(regions)));
  }

  private void putLargeValues() {
    byte[] value = new byte[1 << 20];
    for (int round = 0; round < 4; round++) {
      Stream.of("a", "b", "c", "d", "e", "f")
          .map(key -> keyspace.put(key.getBytes(UTF_8), value))
          .toList()
          .forEach(Lab::get);
    }
  }

  /** Writes at a fixed rate during an event, until all leaders are in a region. */
  private void writeUntilLedFrom(String region, String event, Runnable cause) {
    CompletableFuture<Long> moved =
        millis(
            CompletableFuture.runAsync(
                () -> {
                  cause.run();
                  awaitLeaders(region);
                },
                task -> Threads.daemon("event", task).start()));
    List<CompletableFuture<Long>> writes = new ArrayList<>();
    EVERY_WRITE.until(
        () -> region + " leads after " + event,
        Lab.TIMEOUT,
        () -> {
          writes.add(millis(keyspace.increment(COUNTER, 1)));
          return moved.isDone() && writes.size() >= WRITES_MIN;
        });
    increments += writes.size();
    List<Long> sorted = writes.stream().map(Lab::get).sorted().toList();
    Lab.measured(
        "%s: %s leads after %d ms; writes take %d ms at the median, and at most %d ms",
        event,
        region,
        Lab.get(moved),
        sorted.get(sorted.size() / 2),
        sorted.get(sorted.size() - 1));
  }

  private void awaitLeaders(String region) {
    new Await(Ticker.system(), Duration.ofMillis(250))
        .until(
            () -> region + " leads",
            Lab.TIMEOUT,
            () ->
                Stream.of(probe.shardLeader(0), probe.metadataLeader())
                    .allMatch(leader -> leader.map(LAYOUT::regionOf).equals(Optional.of(region))));
  }

  private static CompletableFuture<Long> millis(CompletionStage<?> started) {
    long start = System.nanoTime();
    return started
        .thenApply(done -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start))
        .toCompletableFuture();
  }
}
