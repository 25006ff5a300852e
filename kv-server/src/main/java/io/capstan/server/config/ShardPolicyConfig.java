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
          "size above which the shard policy splits a shard, not counting pinned"
              + " keyspaces. From an eighth of this size, the policy may already rebalance to"
              + " use idle nodes. It merges two shards only if they together have less than a"
              + " quarter of this size",
          "a replica of this size can be copied in minutes");

  static final Setting<Integer> SPLIT_RATE =
      Setting.of(
          "shard-split-rate",
          ValueTypes.integer(100, 100_000_000),
          "20000",
          "requests per second above which the shard policy splits a shard, not"
              + " counting its busiest slice or pinned keyspaces. From an eighth of this rate,"
              + " the policy may already rebalance to use idle nodes. It merges two shards"
              + " only if they together have less than a quarter of this rate",
          "depends on the hardware; choose about half of what kv bench measures for one shard");

  static final Setting<Duration> WINDOW =
      Setting.of(
          "shard-policy-window",
          ValueTypes.duration("10s", "24h"),
          "10min",
          "how long a shard must stay too large, too busy or too small before the shard"
              + " policy acts. The policy also pauses for this long after any split, merge or"
              + " move. To see why it is waiting, run kv admin shard policy",
          "a burst of requests should not trigger a copy of the shard");

  static final Section SECTION =
      new Section("Shard policy", List.of(SPLIT_SIZE, SPLIT_RATE, WINDOW), List.of());

  static ShardPolicyConfig of(Values values) {
    return new ShardPolicyConfig(
        values.get(SPLIT_SIZE), values.get(SPLIT_RATE), values.get(WINDOW));
  }
}
