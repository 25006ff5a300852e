package io.capstan.server.config;

import java.time.Duration;
import java.util.List;

/**
 * The thresholds of the shard policy. Whether the policy is on is part of the cluster metadata.
 *
 * @param splitBytes the size of unpinned data above which a shard is split
 * @param splitRate the requests per second above which a shard is split
 * @param window how long a condition must hold, which is also the pause after each change
 */
public record ShardPolicyConfig(long splitBytes, int splitRate, Duration window) {
  static final Setting<Long> SPLIT_SIZE =
      Setting.of(
          "shard-split-size",
          ValueTypes.bytes("1MiB", "16384GiB"),
          "8GiB",
          "the policy splits a shard with more unpinned data, and uses spare nodes from an eighth of it; a merged shard has under a quarter of it",
          "a replica of this size can be copied in minutes");

  static final Setting<Integer> SPLIT_RATE =
      Setting.of(
          "shard-split-rate",
          ValueTypes.integer(100, 100_000_000),
          "20000",
          "the policy splits a shard with more requests per second, not counting its busiest slice"
              + " or pinned keyspaces, and uses spare nodes from an eighth of them; a merged shard has under a quarter of them",
          "depends on the hardware; choose about half of what kv bench measures for one shard");

  static final Setting<Duration> WINDOW =
      Setting.of(
          "shard-policy-window",
          ValueTypes.duration("10s", "24h"),
          "10min",
          "how long a condition must hold before the policy acts, and the pause after any split, merge or move; see kv admin shard policy",
          "a burst of requests should not trigger a copy of the shard");

  static final Section SECTION =
      new Section("Shard policy", List.of(SPLIT_SIZE, SPLIT_RATE, WINDOW), List.of());

  static ShardPolicyConfig of(Values values) {
    return new ShardPolicyConfig(
        values.get(SPLIT_SIZE), values.get(SPLIT_RATE), values.get(WINDOW));
  }
}
