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
    List<Node> untried = replicas(view, target, leader);
    if (!tried.isEmpty()) {
      untried = filter(untried, node -> !tried.contains(node.getId()));
    }
    if (affinity == Affinity.OWN_REGION && !tried.isEmpty() && respondsLocally(view, target)) {
      // A distant coordinator needs the same replicas, and would use up the deadline during a cut.
      untried = filter(untried, locality::isLocal);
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
    return view.nodesOf(target).stream()
        .anyMatch(node -> locality.isLocal(node) && isHealthy(node));
  }

  private Node leaderOrNearest(ClusterView view, List<Node> candidates, @Nullable String leader) {
    Optional<Node> known = named(candidates, leader);
    return known.isPresent() ? known.get() : nearest(view, candidates).get(0);
  }

  private List<Node> nearest(ClusterView view, List<Node> nodes) {
    return view.regions().size() > 1 ? locality.nearest(nodes) : nodes;
  }

  private static List<Node> replicas(ClusterView view, Target target, @Nullable String leader) {
    List<Node> listed = view.nodesOf(target);
    // A new voter can win an election before the metadata lists it as a replica.
    if (leader != null
        && view.holderOf(target).getNextReplicasList().contains(leader)
        && named(listed, leader).isEmpty()) {
      return Stream.concat(listed.stream(), view.node(leader).stream()).toList();
    }
    return listed;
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
    // With a shard per node, every node leads one, so sparing a leader is not worth another frame.
    Node open =
        affinity == Affinity.ANY_LEADER_LAST && view.shards().size() >= view.nodes().size()
            ? withOpenFrame(nodes)
            : null;
    return open != null ? open : cheapest(byRole(nodes, affinity, leader));
  }

  private static List<Node> byRole(List<Node> nodes, Affinity affinity, @Nullable String leader) {
    boolean wantsLeader = affinity == Affinity.ANY_LEADER_FIRST;
    return wantsLeader || affinity == Affinity.ANY_LEADER_LAST
        ? orAll(filter(nodes, node -> node.getId().equals(leader) == wantsLeader), nodes)
        : nodes;
  }

  private Node cheapest(List<Node> nodes) {
    Node open = withOpenFrame(nodes);
    return open != null ? open : lessBusyOfTwo(nodes);
  }

  private @Nullable Node withOpenFrame(List<Node> nodes) {
    for (int i = 0; i < nodes.size(); i++) {
      if (load.hasOpenFrame(nodes.get(i).getAddress())) {
        return nodes.get(i);
      }
    }
    return null;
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

  private boolean isHealthy(Node node) {
    return !healths.of(node.getAddress()).isAvoided()
        && (locality.isLocal(node) || !locality.isSilent(node));
  }

  private static Optional<Node> named(List<Node> nodes, @Nullable String id) {
    for (int i = 0; id != null && i < nodes.size(); i++) {
      if (nodes.get(i).getId().equals(id)) {
        return Optional.of(nodes.get(i));
      }
    }
    return Optional.empty();
  }

  /** Filters nodes, and copies them only if necessary, because this runs for every request. */
  private static List<Node> filter(List<Node> nodes, Predicate<Node> wanted) {
    List<Node> found = nodes;
    for (int i = nodes.size() - 1; i >= 0; i--) {
      if (!wanted.test(nodes.get(i))) {
        found = found.size() == nodes.size() ? new ArrayList<>(nodes) : found;
        found.remove(i);
      }
    }
    return found;
  }

  /** Scrambles consecutive numbers with one step of the MurmurHash3 finalizer. */
  private static int mix(long n) {
    long h = n * 0xff51afd7ed558ccdL;
    return (int) ((h ^ (h >>> 33)) >>> 16);
  }
}
