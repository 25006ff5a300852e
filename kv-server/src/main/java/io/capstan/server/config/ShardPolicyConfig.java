package io.capstan.server.config;

import java.time.Duration;
import java.util.List;

/**
 * Settings for splitting and merging STRONG shards automatically.
 *
 * @param splitBytes the size of unpinned data above which a shard is split
 * @param splitRate the requests per second above which a shard is split
 * @param window how long a condition must hold, which is also the pause after each change
 */
public record ShardPolicyConfig(boolean enabled, long splitBytes, int splitRate, Duration window) {
  static final Setting<Boolean> ENABLED =
      Setting.of(
          "shard-policy",
          ValueTypes.bool(),
          "false",
          "splits large or busy STRONG shards and merges small, idle ones; the same on every node",
          "after a split, batches in unpinned keyspaces may fail with CROSS_SHARD; true confirms that");

  static final Setting<Long> SPLIT_SIZE =
      Setting.of(
          "shard-split-size",
          ValueTypes.bytes("1MiB", "16384GiB"),
          "8GiB",
          "the policy splits a shard with more unpinned data; a merged shard has under a quarter of it",
          "a replica of this size can be copied in minutes");

  static final Setting<Integer> SPLIT_RATE =
      Setting.of(
          "shard-split-rate",
          ValueTypes.integer(100, 100_000_000),
          "20000",
          "the policy splits a shard with more requests per second, not counting its busiest slice"
              + " or pinned keyspaces; a merged shard has under a quarter of them",
          "depends on the hardware; choose about half of what kv bench measures for one shard");

  static final Setting<Duration> WINDOW =
      Setting.of(
          "shard-policy-window",
          ValueTypes.duration("10s", "24h"),
          "10min",
          "how long a shard must stay beyond a threshold, and the pause after any split, merge or move",
          "a burst of requests should not trigger a copy of the shard");

  static final Section SECTION =
      new Section("Shard policy", List.of(ENABLED, SPLIT_SIZE, SPLIT_RATE, WINDOW), List.of());

  static ShardPolicyConfig of(Values values) {
    return new ShardPolicyConfig(
        values.get(ENABLED), values.get(SPLIT_SIZE), values.get(SPLIT_RATE), values.get(WINDOW));
  }
}
