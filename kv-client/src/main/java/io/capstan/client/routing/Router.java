package io.capstan.client.routing;

import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node for an attempt among the replicas not yet tried in the current round. Avoided
 * nodes come last. The others are ordered by preferred node, region, zone and round trip.
 * Thread-safe.
 *
 * <p>Without a preference, a request joins a frame that is about to be sent to one of its replicas,
 * because a frame costs much more than an operation. The first request of a frame goes to the less
 * busy of two random replicas (Mitzenmacher, <em>The Power of Two Choices in Randomized Load
 * Balancing</em>, 2001).
 */
public final class Router {
  private final Leaders leaders;
  private final NodeHealths healths;
  private final Load load;
  private final Preference preference;
  private final Locality locality;
  private final AtomicLong draws = new AtomicLong();

  /**
   * The nodes that reads try first, if the consistency level allows it.
   *
   * @param node the id of the preferred node, if any
   * @param zone the zone whose nodes are tried next, if any
   */
  public record Preference(Optional<String> node, Optional<String> zone) {
    private List<Node> nodesOfZone(List<Node> nodes) {
      return zone.isEmpty() ? List.of() : filter(nodes, node -> node.getZone().equals(zone.get()));
    }
  }

  /** This client's load on each node, by address. */
  public interface Load {
    int inFlight(String address);

    /** Returns true if a frame is about to be sent, and further requests should join it. */
    boolean hasOpenFrame(String address);

    /**
     * Returns the candidates that no other node relays for, or none if the client relays nothing.
     */
    default List<Node> nearest(List<Node> candidates) {
      return List.of();
    }
  }

  public Router(
      Leaders leaders, NodeHealths healths, Load load, Preference preference, Locality locality) {
    this.locality = locality;
    this.leaders = leaders;
    this.healths = healths;
    this.load = load;
    this.preference = preference;
  }

  /** Returns the next node, or empty if {@code tried} contains the id of every replica. */
  public Optional<Node> route(
      ClusterView view, Target target, Affinity affinity, Collection<String> tried) {
    String leader = target.eventual() ? null : leaders.leader(view.holderOf(target));
    List<Node> untried = untried(view, replicas(view, target, leader), tried);
    if (affinity == Affinity.OWN_REGION && !tried.isEmpty() && respondsLocally(view, target)) {
      // A distant coordinator needs the same replicas, and would use up the deadline during a cut.
      untried.removeIf(node -> !locality.isLocal(node));
    }
    List<Node> healthy = filter(untried, this::isHealthy);
    List<Node> candidates = healthy.isEmpty() ? untried : healthy;
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    if (affinity == Affinity.LOCAL_VOTER && tried.isEmpty()) {
      candidates = orAll(filter(candidates, locality::isLocal), candidates);
    }
    return Optional.of(
        affinity == Affinity.LEADER || affinity == Affinity.LOCAL_VOTER
            ? leaderOrNearest(view, candidates, leader)
            : reader(view, candidates, affinity, leader));
  }

  private boolean respondsLocally(ClusterView view, Target target) {
    return untried(view, view.replicasOf(target), List.of()).stream()
        .anyMatch(node -> locality.isLocal(node) && isHealthy(node));
  }

  private Node leaderOrNearest(ClusterView view, List<Node> candidates, @Nullable String leader) {
    Optional<Node> known = named(candidates, leader);
    return known.isPresent() ? known.get() : nearest(view, candidates).get(0);
  }

  private List<Node> nearest(ClusterView view, List<Node> nodes) {
    return view.regions().size() > 1 ? locality.nearest(nodes) : nodes;
  }

  private static List<String> replicas(ClusterView view, Target target, @Nullable String leader) {
    if (target.eventual()) {
      // Slices with the same replicas share one order, so that their requests join the same pack.
      return view.toProto().getSliceReplicas(view.replicaSetOf(target)).getReplicasList();
    }
    List<String> listed = view.replicasOf(target);
    // A new voter can win an election before the metadata lists it as a replica.
    boolean isNew =
        leader != null
            && !listed.contains(leader)
            && view.holderOf(target).getNextReplicasList().contains(leader);
    return isNew ? Stream.concat(listed.stream(), Stream.of(leader)).toList() : listed;
  }

  private Node reader(
      ClusterView view, List<Node> candidates, Affinity affinity, @Nullable String leader) {
    Optional<Node> wanted = named(candidates, preference.node().orElse(null));
    if (wanted.isPresent()) {
      return wanted.get();
    }
    // Zones of different regions may share a name, but a zone is better evidence than a
    // measurement.
    boolean hasRegion = !locality.region().isEmpty();
    List<Node> nodes = hasRegion ? nearest(view, candidates) : candidates;
    nodes = orAll(load.nearest(nodes), nodes);
    nodes = orAll(preference.nodesOfZone(nodes), nodes);
    nodes = hasRegion ? nodes : nearest(view, nodes);
    if (affinity == Affinity.ANY_LEADER_FIRST || affinity == Affinity.ANY_LEADER_LAST) {
      boolean wantsLeader = affinity == Affinity.ANY_LEADER_FIRST;
      List<Node> best = filter(nodes, node -> node.getId().equals(leader) == wantsLeader);
      nodes = orAll(best, nodes);
    }
    for (Node node : nodes) {
      if (load.hasOpenFrame(node.getAddress())) {
        return node;
      }
    }
    return lessBusyOfTwo(nodes);
  }

  private static List<Node> orAll(List<Node> preferred, List<Node> all) {
    return preferred.isEmpty() ? all : preferred;
  }

  private Node lessBusyOfTwo(List<Node> nodes) {
    int draw = mix(draws.incrementAndGet());
    int first = Math.floorMod(draw, nodes.size());
    int step = nodes.size() == 1 ? 0 : 1 + Math.floorMod(draw >>> 16, nodes.size() - 1);
    Node a = nodes.get(first);
    Node b = nodes.get((first + step) % nodes.size());
    return load.inFlight(a.getAddress()) <= load.inFlight(b.getAddress()) ? a : b;
  }

  private static List<Node> untried(
      ClusterView view, List<String> replicas, Collection<String> tried) {
    List<Node> nodes = new ArrayList<>(replicas.size());
    for (String id : replicas) {
      if (!tried.contains(id)) {
        view.node(id).ifPresent(nodes::add);
      }
    }
    return nodes;
  }

  private boolean isHealthy(Node node) {
    return !healths.of(node.getAddress()).isAvoided()
        && (locality.isLocal(node) || !locality.isSilent(node));
  }

  private static Optional<Node> named(List<Node> nodes, @Nullable String id) {
    for (Node node : nodes) {
      if (node.getId().equals(id)) {
        return Optional.of(node);
      }
    }
    return Optional.empty();
  }

  /** Filters nodes without a stream, because this runs for every request. */
  private static List<Node> filter(List<Node> nodes, Predicate<Node> wanted) {
    List<Node> found = new ArrayList<>(nodes);
    found.removeIf(wanted.negate());
    return found;
  }

  /** Scrambles consecutive numbers with one step of the MurmurHash3 finalizer. */
  private static int mix(long n) {
    long h = n * 0xff51afd7ed558ccdL;
    return (int) ((h ^ (h >>> 33)) >>> 16);
  }
}
