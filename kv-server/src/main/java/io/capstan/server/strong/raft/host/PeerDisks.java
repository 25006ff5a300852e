package io.capstan.server.strong.raft.host;

import io.capstan.server.scheduling.DiskStalls;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * The disk latencies that the other nodes have reported to a node with a slow disk. Thread-safe.
 */
final class PeerDisks {
  /** The latency from which a disk counts as hung. Hung disks are all equally bad. */
  private static final Duration HUNG = Duration.ofSeconds(10);

  /** The time that a peer's probe gets to reveal a stall, before the peer's reports count. */
  private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The factors by which a disk must be faster to become healthier, and to remain so. */
  private static final int FACTOR_TO_ENTER = 4;

  private static final int FACTOR_TO_STAY = 2;

  private record Report(Duration latency, long firstNanos, long lastNanos) {}

  private final Map<String, Report> reports = new HashMap<>();
  private Set<String> healthier = Set.of();

  synchronized void report(String node, Duration latency, long now) {
    Report last = reports.get(node);
    reports.put(node, new Report(latency, last == null ? now : last.firstNanos(), now));
  }

  /**
   * Returns the nodes for which a stalled disk's node should step aside. It stays aside until the
   * stall ends, but does not step aside once it is quick again.
   */
  synchronized Set<String> healthierThan(DiskStalls own, long now) {
    boolean slow = own.isStalled() && !(own.isQuick() && healthier.isEmpty());
    return healthierThan(slow ? own.latency() : Duration.ZERO, now);
  }

  /** Returns the responsive nodes whose disks are much faster than one with the given latency. */
  synchronized Set<String> healthierThan(Duration own, long now) {
    reports.values().removeIf(report -> now - report.lastNanos() > EXPIRY_NANOS);
    long ownNanos = Math.min(own.toNanos(), HUNG.toNanos());
    Set<String> next = new TreeSet<>();
    reports.forEach((node, report) -> {
      int factor = healthier.contains(node) ? FACTOR_TO_STAY : FACTOR_TO_ENTER;
      if (report.lastNanos() - report.firstNanos() >= PROBE_NANOS
          && report.latency().toNanos() < ownNanos / factor) {
        next.add(node);
      }
    });
    healthier = next;
    return next;
  }

  /**
   * Returns true if the cluster is better off without a stalled node. While another member is
   * unhealthy, some quorums may need the stalled node, which then serves unless its disk is hung.
   *
   * @param others the number of other members
   */
  static boolean canSpare(Duration own, int healthier, int others) {
    return 2 * healthier > others + 1 && (healthier >= others || own.compareTo(HUNG) >= 0);
  }
}
