package io.capstan.server.cluster.placement;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The flap damping of one Raft group's leadership. After a failure, a preferred node must respond
 * without interruption for a hold time, which doubles whenever its region loses the leadership.
 *
 * <p>Followers observe those losses too, so the history survives a change of leader without being
 * stored. Thread-safe.
 */
final class LeaderHolds {
  private static final long FIRST_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long LONGEST_NANOS = Duration.ofMinutes(5).toNanos();

  /** The time between two losses after which the hold time starts over. */
  private static final long FORGET_NANOS = Duration.ofMinutes(15).toNanos();

  private record Loss(long atNanos, long holdNanos) {}

  /** The latest loss of each region, by rank. */
  private final Map<Integer, Loss> losses = new HashMap<>();

  /** The nodes that have failed, each with the time since which it has responded again. */
  private final Map<String, OptionalLong> held = new HashMap<>();

  private String lastLeader = "";

  /** Records the group's leader, which is empty during an election. */
  synchronized void observe(String leader, LeaderRanks ranks, long now) {
    if (leader.isEmpty() || leader.equals(lastLeader)) {
      return;
    }
    if (ranks.of(lastLeader) < ranks.of(leader)) {
      failedToLead(lastLeader, ranks, now);
    }
    held.keySet().removeIf(node -> ranks.of(node) >= ranks.of(leader));
    held.replaceAll((node, since) -> OptionalLong.empty()); // only a leader sees interruptions
    lastLeader = leader;
  }

  /** Records that a node has lost the leadership, or has failed to take it over. */
  synchronized void failedToLead(String node, LeaderRanks ranks, long now) {
    Loss last = losses.get(ranks.of(node));
    long hold =
        last == null || now - last.atNanos() > FORGET_NANOS
            ? FIRST_NANOS
            : Math.min(2 * last.holdNanos(), LONGEST_NANOS);
    losses.put(ranks.of(node), new Loss(now, hold));
    unreachable(node);
  }

  synchronized void unreachable(String node) {
    held.put(node, OptionalLong.empty());
  }

  synchronized void responded(String node, long now) {
    held.replace(node, OptionalLong.empty(), OptionalLong.of(now));
  }

  synchronized boolean allows(String node, LeaderRanks ranks, long now) {
    OptionalLong since = held.get(node);
    Loss loss = losses.get(ranks.of(node));
    return since == null
        || (since.isPresent()
            && now - since.getAsLong() >= (loss == null ? FIRST_NANOS : loss.holdNanos()));
  }
}
