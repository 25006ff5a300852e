package io.capstan.server.eventual.slice;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.antientropy.DistantPeers;
import io.capstan.server.eventual.hints.HintDelivery;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The spreading of repaired rows within a region, so that they need not cross again for its other
 * replicas (repair.md Q19). A repair waits for the neighbors, which limits their backlog, but
 * ignores their failures. Thread-safe.
 */
public record RegionRepair(
    String self,
    MembershipView view,
    RemoteReplicas remotes,
    RegionRoutes routes,
    HintDelivery hints)
    implements DistantPeers {
  @Override
  public String region(String peer) {
    return remotes.distantRegion(peer);
  }

  /** Lets one node per region go first, and pairs the regions as in a round-robin tournament. */
  @Override
  public double rank(String peer, int slice) {
    if (region(peer).isEmpty()) {
      return 0;
    }
    if (!isFirst(self, slice) || !isFirst(peer, slice)) {
      return 1;
    }
    ClusterState state = view.get();
    List<String> regions =
        state.replicasOfSlice(slice).stream().map(state::regionOf).distinct().sorted().toList();
    int round = regions.indexOf(state.regionOf(self)) + regions.indexOf(state.regionOf(peer));
    return regions.size() <= 2
        ? 0
        : (double) Math.floorMod(round + slice / regions.size(), regions.size()) / regions.size();
  }

  private boolean isFirst(String node, int slice) {
    List<String> holders = routes.holders(slice, view.get().regionOf(node));
    return holders.isEmpty() || holders.get(slice % holders.size()).equals(node);
  }

  @Override
  public boolean receivesHints(String peer) {
    return hints.isStreaming(RegionHints.target(region(peer)));
  }

  @Override
  public Replica withNeighbors(Replica local) {
    return new ForwardingReplica(local) {
      @Override
      public CompletionStage<Stored> store(ReplicaKey key, Row row) {
        return super.store(key, row)
            .thenCombine(routes.store(neighbors(self, key, row), key, row), (own, others) -> own);
      }
    };
  }

  @Override
  public Replica withNeighbors(String peer, Replica remote) {
    return new ForwardingReplica(remote) {
      @Override
      public CompletionStage<Stored> store(ReplicaKey key, Row row) {
        List<String> nodes = new ArrayList<>(List.of(peer));
        nodes.addAll(neighbors(peer, key, row));
        remotes.countCopied((long) key.key().size() + Stamp.BYTES + row.payload().size());
        return routes.store(nodes, key, row).thenCompose(results -> results.get(0));
      }
    };
  }

  /**
   * Returns the row's other replicas in a node's region. The list is empty for a moving slice, and
   * for a row so old that replicas vote on it (tombstones.md Q4).
   */
  private List<String> neighbors(String node, ReplicaKey key, Row row) {
    ClusterState state = view.get();
    boolean isOld =
        LastWriteWins.stamp(row).time().millis()
            < state.purgedMillis(key.keyspaceIncarnation(), key.slice());
    SliceHolders holders = state.holdersOfSlice(key.slice());
    return isOld || holders.areChanging() || !holders.include(self) || !holders.include(node)
        ? List.of()
        : routes.holders(key.slice(), state.regionOf(node)).stream()
            .filter(other -> !other.equals(node))
            .toList();
  }
}
