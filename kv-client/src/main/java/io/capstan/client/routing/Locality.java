package io.capstan.client.routing;

import io.capstan.error.CapstanException;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.runtime.RoundTrips;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's region, and its measured distance from each region of the cluster. Distances affect
 * routing and timeouts, but never safety. Thread-safe.
 */
public final class Locality {
  /** The difference in round trip below which regions share the load. */
  private static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  // The ranks of regions that no measurement orders.
  private static final long OWN = -2 * TOLERANCE_NANOS;
  private static final long UNMEASURED = TimeUnit.SECONDS.toNanos(10);
  private static final long SILENT = 2 * UNMEASURED;

  private final String region;
  private final RoundTrips roundTrips = new RoundTrips();
  private final Set<String> silent = ConcurrentHashMap.newKeySet();
  private volatile long longestNanos;

  /**
   * Whether the client's region has been verified. The flag is never reset, so that a running
   * client outlives the retirement of its region.
   */
  private volatile boolean verified;

  /** Creates the locality of a client in {@code region}, which is empty if it names none. */
  public Locality(String region) {
    this.region = region;
    this.verified = region.isEmpty();
  }

  /** Returns the client's region, or an empty string. */
  public String region() {
    return region;
  }

  public boolean isLocal(Node node) {
    return !region.isEmpty() && node.getRegion().equals(region);
  }

  /** Returns an error if every node has a region, and none has ever been seen in the client's. */
  public @Nullable CapstanException misspelling(ClusterView view) {
    return verified ? null : RegionalQuorums.misspelling(region, view.nodes());
  }

  public void viewArrived(ClusterView view) {
    if (misspelling(view) == null) {
      verified = true;
    }
  }

  /** Returns true if the node's region has stopped answering probes. */
  public boolean isSilent(Node node) {
    return !node.getRegion().isEmpty() && silent.contains(node.getRegion());
  }

  /** Returns true if some region is known to be farther away than a LAN. */
  public boolean hasDistantRegion() {
    return longestNanos > TOLERANCE_NANOS;
  }

  /** Returns the round trip to a node's region, or 0 if it is unknown. */
  public long roundTripNanos(Node node) {
    return longestNanos == 0 ? 0 : roundTrips.nanos(node.getRegion());
  }

  /** Returns the round trip to the most distant region, or 0 without several regions. */
  public long longestNanos() {
    return longestNanos;
  }

  synchronized void measured(String name, long nanos) {
    roundTrips.record(name, Math.max(1, nanos));
    silent.remove(name);
    longestNanos = roundTrips.longestNanos();
  }

  void unanswered(String name) {
    silent.add(name);
  }

  /** Discards the measurements of all regions but the given ones. */
  synchronized void retain(List<String> names) {
    roundTrips.retain(names);
    silent.retainAll(names);
    longestNanos = roundTrips.longestNanos();
  }

  /** Returns the nodes in the client's region, or else those in the nearest one that responds. */
  List<Node> nearest(List<Node> nodes) {
    List<Node> nearest = new ArrayList<>(nodes.size());
    long best = Long.MAX_VALUE;
    for (Node node : nodes) {
      long rank = rank(node);
      if (rank + TOLERANCE_NANOS < best) {
        nearest.clear();
        best = rank;
      }
      if (rank - TOLERANCE_NANOS <= best) {
        nearest.add(node);
      }
    }
    return nearest;
  }

  /** Returns the nodes, the nearest first. Nodes at the same distance keep their order. */
  public List<Node> byDistance(List<Node> nodes) {
    List<Node> left = new ArrayList<>(nodes);
    List<Node> ordered = new ArrayList<>(nodes.size());
    while (!left.isEmpty()) {
      List<Node> nearest = nearest(left);
      ordered.addAll(nearest);
      left.removeAll(nearest);
    }
    return ordered;
  }

  private long rank(Node node) {
    if (isLocal(node)) {
      return OWN;
    }
    if (isSilent(node)) {
      return SILENT;
    }
    long nanos = roundTripNanos(node);
    return nanos == 0 ? UNMEASURED : nanos;
  }
}
