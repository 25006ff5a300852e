package io.capstan.server.eventual.slice;

import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.quorum.WriteRoute;
import io.capstan.server.eventual.remote.RelayedWrite;
import io.capstan.server.eventual.remote.Relays;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The routes by which writes, hints and repairs cross to a region once (repair.md Q19).
 * Thread-safe.
 */
public final class RegionRoutes {
  private final String self;
  private final MembershipView view;
  private final RemoteReplicas remotes;
  private final Function<String, Optional<Replica>> replicas;
  private final Relays relays;

  /** Creates an instance. {@code replicas} returns the replica on any node, including this one. */
  public RegionRoutes(
      String self,
      MembershipView view,
      RemoteReplicas remotes,
      Function<String, Optional<Replica>> replicas,
      Ticker ticker,
      RandomGenerator random) {
    this.self = self;
    this.view = view;
    this.remotes = remotes;
    this.replicas = replicas;
    this.relays =
        new Relays(
            self,
            remotes::distantRegion,
            node -> remotes.of(node).isReachable(),
            remotes::sendUnchanged,
            ticker,
            random);
  }

  /** Returns the route of a new write, or empty if none of its replicas is distant. */
  public Optional<WriteRoute> route(List<String> nodes) {
    if (view.get().regionOf(self).isEmpty()) {
      return Optional.empty();
    }
    Route route = new Route(nodes);
    return route.regions.isEmpty() ? Optional.empty() : Optional.of(route);
  }

  /** Returns the nodes that hold a slice in a region. */
  List<String> holders(int slice, String region) {
    ClusterState state = view.get();
    return state.holdersOfSlice(slice).all().stream()
        .filter(node -> state.regionOf(node).equals(region))
        .toList();
  }

  /** Stores a row on some nodes, and returns their results in order once all are complete. */
  CompletionStage<List<CompletableFuture<Stored>>> store(
      List<String> nodes, ReplicaKey key, Row row) {
    Route route = new Route(nodes);
    List<CompletableFuture<Stored>> results =
        nodes.stream()
            .map(node -> route.replica(node).store(key, row).toCompletableFuture())
            .toList();
    route.send(node -> false);
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .handle((done, failure) -> results);
  }

  private final class Route implements WriteRoute {
    // The regions of the distant nodes.
    private final Map<String, String> regions = new HashMap<>();
    private final RelayedWrite write = new RelayedWrite(relays);
    private final long epoch = view.get().epoch();

    Route(List<String> nodes) {
      for (String node : nodes) {
        String region = remotes.distantRegion(node);
        if (!region.isEmpty()) {
          regions.put(node, region);
        }
      }
    }

    @Override
    public boolean isDistant(String node) {
      return regions.containsKey(node);
    }

    @Override
    public Replica replica(String node) {
      return isDistant(node)
          ? remotes.client(node).through(request -> write.add(node, request.setEpoch(epoch)))
          : replicas.apply(node).orElseThrow();
    }

    @Override
    public void send(Predicate<String> isAwaited) {
      write.send(isAwaited);
    }

    @Override
    public void bypassRelays(Predicate<String> selected) {
      write.bypassRelays(selected);
    }

    @Override
    public Set<String> end(Set<String> missed) {
      write.end();
      Set<String> targets = new TreeSet<>();
      for (String node : missed) {
        String region = regions.get(node);
        if (region != null) {
          List<String> all =
              regions.keySet().stream().filter(each -> region.equals(regions.get(each))).toList();
          targets.add(
              all.size() > 1 && missed.containsAll(all) ? RegionHints.target(region) : node);
        }
      }
      return targets;
    }
  }
}
