package io.capstan.server.config;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings for EVENTUAL keyspaces on this node.
 *
 * @param clockSkewMax maximum skew between a client's clock and this node's, and between this
 *     node's clock and the majority's
 * @param hintRowsMax maximum number of hints per unreachable node
 * @param hintBytesMax maximum size of the hints per unreachable node
 * @param hedgeAfter delay after which a read is hedged to another replica
 * @param compareInterval interval between anti-entropy runs, which also follow each reconnection
 * @param repairBytesPerSecond rate limit for anti-entropy and rebuilds
 * @param purgeAfter minimum retention of tombstones; zero retains them indefinitely
 * @param purgeStartDelay how long tombstone GC is suspended after startup or a clock jump
 * @param stalenessChecks gets per second that are checked against all replicas; 0 disables the
 *     checks
 * @param acceptedLosses IDs of the data losses that the operator accepts
 */
public record EventualConfig(
    Duration clockSkewMax,
    Optional<Integer> hintRowsMax,
    Optional<Long> hintBytesMax,
    Duration hedgeAfter,
    Duration compareInterval,
    long repairBytesPerSecond,
    Duration purgeAfter,
    Duration purgeStartDelay,
    int stalenessChecks,
    List<String> acceptedLosses) {
  static final Setting<Duration> CLOCK_SKEW_MAX =
      Setting.of(
          "eventual-clock-skew-max",
          ValueTypes.duration("10ms", "1h"),
          "5s",
          "how far clocks may differ. A write is refused with CLOCK_SKEW if its"
              + " timestamp is more than this ahead of the node's clock. It is refused with"
              + " STAMP_TOO_OLD if its timestamp is behind by more than this plus"
              + " timeout-request-max. A node whose own clock differs by more than this from"
              + " the clocks of most nodes refuses all writes",
          "far above the skew that NTP leaves, and far below what a person would notice");

  static final Setting<Optional<Integer>> HINT_ROWS_MAX =
      Setting.of(
          "eventual-hint-rows-max",
          ValueTypes.orAuto(ValueTypes.integer(0, 1_000_000_000)),
          "auto",
          "maximum number of hints per unreachable node. A hint is a row kept for a replica that"
              + " could not store it; rows beyond the limit are left to anti-entropy",
          "auto is one hint for every 128 bytes of eventual-hint-bytes-max, and at"
              + " least a million");

  static final Setting<Optional<Long>> HINT_BYTES_MAX =
      Setting.of(
          "eventual-hint-bytes-max",
          ValueTypes.orAuto(ValueTypes.bytes("1MiB", "1TiB")),
          "auto",
          "maximum size of the hints per unreachable node, counting keys and values; rows beyond"
              + " the limit are left to anti-entropy",
          "auto is a twentieth of the disk, from 1GiB to 16GiB, because hints must not"
              + " fill the disks of the healthy nodes");

  static final Setting<Duration> HEDGE_AFTER =
      Setting.of(
          "eventual-hedge-after",
          ValueTypes.duration("1ms", "1min"),
          "20ms",
          "how long a read waits for slow replicas. It then asks one more replica for"
              + " each missing answer, and waits again. While most replicas are overloaded,"
              + " the wait grows: up to ten times for gets, and without a limit for scans",
          "longer than a healthy replica needs, so few reads are sent twice");

  static final Setting<Duration> COMPARE_INTERVAL =
      Setting.of(
          "eventual-compare-interval",
          ValueTypes.duration("1s", "24h"),
          "10min",
          "how often replicas compare their rows with each other (anti-entropy); they also do so"
              + " after each reconnection",
          "equal replicas exchange a few bytes; hints and read repair fix most differences"
              + " earlier");

  static final Setting<Long> REPAIR_RATE =
      Setting.of(
          "eventual-repair-rate",
          ValueTypes.bytes("64KiB", "1TiB"),
          "32MiB",
          "maximum bytes per second that this node moves when it compares replicas or rebuilds"
              + " lost rows. Hints and moves of slices do not count",
          "about a quarter of a gigabit link");

  static final Setting<Duration> PURGE_AFTER =
      Setting.of(
          "eventual-purge-after",
          ValueTypes.duration("0", "87600h"),
          "2min",
          "minimum time for which tombstones (the markers of deleted rows) and expired"
              + " rows are kept. After it, they are removed once all replicas of their slice"
              + " agree on the older rows, so a replica that is down delays the removal. 0"
              + " keeps them indefinitely. The value on the leader of the metadata group"
              + " applies to the whole cluster",
          "longer than a write can be in flight; lower values are raised to timeout-request-max"
              + " plus twice eventual-clock-skew-max");

  static final Setting<Duration> PURGE_START_DELAY =
      Setting.of(
          "eventual-purge-start-delay",
          ValueTypes.duration("0", "24h"),
          "15min",
          "how long this node suspends the removal of tombstones after it starts, and"
              + " after its clock jumps",
          "gives NTP time to set the clocks: if all clocks were ahead, expiring rows would be"
              + " removed too early");

  static final Setting<Integer> STALENESS_CHECKS =
      Setting.of(
          "eventual-staleness-checks",
          ValueTypes.integer(0, 1_000),
          "10",
          "maximum number of gets per second that this node compares with all replicas of the row,"
              + " so that kv staleness can say how stale reads are. 0 means none",
          "enough to notice within two minutes that one read in a thousand is stale,"
              + " for little work");

  static final Setting<List<String>> ACCEPT_LOSS =
      Setting.of(
          "eventual-accept-loss",
          ValueTypes.listOf(ValueTypes.name()),
          "",
          "IDs of data losses that the operator accepts. A node that has lost rows"
              + " reports an ID for the loss, and stays out of quorums until it has merged its"
              + " rows with the other replicas. If the ID is listed here, the node counts in"
              + " quorums again without that merge",
          "rows that no other replica has are then lost permanently, so the operator must decide");

  static final Section SECTION =
      new Section(
          "EVENTUAL keyspaces",
          List.of(
              CLOCK_SKEW_MAX,
              HINT_ROWS_MAX,
              HINT_BYTES_MAX,
              HEDGE_AFTER,
              COMPARE_INTERVAL,
              REPAIR_RATE,
              PURGE_AFTER,
              PURGE_START_DELAY,
              STALENESS_CHECKS,
              ACCEPT_LOSS),
          List.of());

  static EventualConfig of(Values values) {
    return new EventualConfig(
        values.get(CLOCK_SKEW_MAX),
        values.get(HINT_ROWS_MAX),
        values.get(HINT_BYTES_MAX),
        values.get(HEDGE_AFTER),
        values.get(COMPARE_INTERVAL),
        values.get(REPAIR_RATE),
        values.get(PURGE_AFTER),
        values.get(PURGE_START_DELAY),
        values.get(STALENESS_CHECKS),
        values.get(ACCEPT_LOSS));
  }
}
