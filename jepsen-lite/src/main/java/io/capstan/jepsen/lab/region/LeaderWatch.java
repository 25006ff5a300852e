package io.capstan.jepsen.lab.region;

import com.google.common.collect.Comparators;
import io.capstan.jepsen.cluster.LoadDriver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The successive leaders of each shard, polled in the background. Thread-safe. */
final class LeaderWatch implements AutoCloseable {
  private final RegionalCluster cluster;
  private final LoadDriver driver = new LoadDriver("lab-leaders");
  private final Map<Integer, List<String>> leaders = new TreeMap<>();

  LeaderWatch(RegionalCluster cluster) {
    this.cluster = cluster;
    poll();
    driver.startClosedLoop(Duration.ofMillis(500), number -> poll());
  }

  private void poll() {
    IntStream.range(0, RegionalCluster.SHARDS)
        .forEach(shard -> cluster.probe.shardLeader(shard).ifPresent(node -> record(shard, node)));
  }

  private synchronized void record(int shard, String node) {
    List<String> seen = leaders.computeIfAbsent(shard, added -> new ArrayList<>());
    if (seen.isEmpty() || !seen.get(seen.size() - 1).equals(node)) {
      seen.add(node);
    }
  }

  synchronized boolean allAtHome() {
    return leaders.size() == RegionalCluster.SHARDS
        && leaders.values().stream()
            .allMatch(
                seen -> cluster.layout.regionOf(seen.get(seen.size() - 1)).equals(cluster.home()));
  }

  /** Checks that all leaders are at home, and that every change went to a more preferred region. */
  synchronized void check(String name, Findings findings) {
    List<List<String>> regions =
        leaders.values().stream()
            .map(seen -> seen.stream().map(cluster.layout::regionOf).toList())
            .toList();
    Comparator<String> preference = Comparator.comparingInt(cluster.layout.regions()::indexOf);
    findings.check(
        name,
        regions.stream().map(path -> String.join(" -> ", path)).toList(),
        allAtHome()
            && regions.stream()
                .allMatch(path -> Comparators.isInStrictOrder(path, preference.reversed())));
  }

  @Override
  public void close() {
    driver.stop();
  }
}
