package io.capstan.backup;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The number of checkpoints in one backup for which each node exceeded a time limit. Thread-safe.
 */
final class SlowNodes {
  private final Ticker ticker;
  private final Duration limit;
  private final Map<String, Integer> overruns = new ConcurrentHashMap<>();

  SlowNodes(Ticker ticker, Duration limit) {
    this.ticker = ticker;
    this.limit = limit;
  }

  /**
   * Times a call that has just started. The returned stage completes after any overrun is counted.
   */
  <T> CompletionStage<T> time(String node, CompletionStage<T> call) {
    long start = ticker.nanos();
    return call.whenComplete((result, failure) -> {
      if (ticker.nanos() - start > limit.toNanos()) {
        avoid(node);
      }
    });
  }

  /** Counts an overrun, so that later passes prefer other nodes. */
  void avoid(String node) {
    overruns.merge(node, 1, Integer::sum);
  }

  /** Returns the nodes with the fewest overruns, so that a slow node remains a last resort. */
  List<String> preferred(List<String> nodes) {
    Map<String, Integer> counts = Map.copyOf(overruns);
    int fewest = nodes.stream().mapToInt(node -> counts.getOrDefault(node, 0)).min().orElse(0);
    return nodes.stream().filter(node -> counts.getOrDefault(node, 0) == fewest).toList();
  }
}
