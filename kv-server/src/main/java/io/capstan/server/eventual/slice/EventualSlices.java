package io.capstan.server.eventual.slice;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.replica.RepairingReplica.Coverage;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The slices of EVENTUAL keyspaces that this node holds, and their other replicas, according to the
 * current membership view. Thread-safe.
 */
public record EventualSlices(String self, MembershipView view) {
  /** An odd multiplier that spreads the hash codes of node names that differ only in a suffix. */
  private static final int SPREAD = 0x9e3779b9;

  /** Returns the slices that both this node and the given node hold. */
  List<KeyspaceSlice> shared(String node) {
    ClusterState state = view.get();
    return slices(state).stream()
        .filter(each -> state.holdersOfSlice(each.slice()).include(node))
        .toList();
  }

  /**
   * Returns the shared slices for anti-entropy, excluding any that either node still awaits from a
   * transfer or a restore. Each pair of nodes starts at a different offset, so that a returning
   * node does not receive the same rows from all peers at once.
   */
  public List<KeyspaceSlice> compared(String node) {
    List<KeyspaceSlice> compared =
        shared(node).stream()
            .filter(each -> !view.get().isLoading(each.keyspaceIncarnation()))
            .filter(each -> !awaitsRows(each.slice(), self) && !awaitsRows(each.slice(), node))
            .collect(Collectors.toCollection(ArrayList::new));
    Collections.rotate(compared, (self + node).hashCode() * SPREAD);
    return compared;
  }

  private boolean awaitsRows(int slice, String node) {
    return view.get().holdersOfSlice(slice).awaitRowsAt(node);
  }

  /** Returns how much of a slice this node has, given whether the node has lost rows. */
  public Coverage coverage(int slice, boolean lacksRows) {
    SliceHolders holders = view.get().holdersOfSlice(slice);
    if (!holders.include(self)) {
      return Coverage.NONE;
    }
    return lacksRows || holders.awaitRowsAt(self) ? Coverage.SOME : Coverage.WHOLE;
  }

  /**
   * Returns the other replicas of a slice.
   *
   * @throws io.capstan.error.CapstanException if this node does not know the keyspace
   */
  public Held held(int keyspaceIncarnation, int slice) {
    ClusterState state = view.get();
    return held(state.eventual(keyspaceIncarnation), slice, state.holdersOfSlice(slice).all());
  }

  /**
   * Returns every slice that this node holds, with the replicas to rebuild it from after data loss.
   * Returns empty if the node does not know its cluster yet.
   */
  public Optional<List<Held>> held() {
    ClusterState state = view.get();
    return state.formed()
        ? Optional.of(
            slices(state).stream()
                .map(each ->
                    held(
                        state.eventual(each.keyspaceIncarnation()),
                        each.slice(),
                        completeReplicas(state.holdersOfSlice(each.slice()))))
                .toList())
        : Optional.empty();
  }

  private List<KeyspaceSlice> slices(ClusterState state) {
    List<KeyspaceSlice> slices = new ArrayList<>();
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
        if (keyspace.getMode() == Mode.MODE_EVENTUAL && state.holdersOfSlice(slice).include(self)) {
          slices.add(new KeyspaceSlice(keyspace.getIncarnation(), slice));
        }
      }
    }
    return slices;
  }

  /**
   * Rejects a request that this node's replicas must not execute.
   *
   * @param callersEpoch the metadata epoch by which the caller routed the request
   * @throws CapstanException KEYSPACE_GONE, EPOCH_STALE, or NOT_A_REPLICA if the slice has moved
   *     away, in which case late rows would never be deleted
   */
  public void check(int keyspaceIncarnation, int slice, long callersEpoch) {
    ClusterState state = view.get();
    var unused = state.eventual(keyspaceIncarnation);
    state.checkSlice(slice, callersEpoch);
    if (!state.holdersOfSlice(slice).include(self)
        && Long.compareUnsigned(callersEpoch, state.epoch()) <= 0) {
      throw CapstanException.of(
          Failure.NOT_A_REPLICA, "slice %d is no longer held by this node".formatted(slice));
    }
  }

  /** Throws EPOCH_STALE if a keyspace became read-only after the caller's epoch (fences.md R37). */
  public void checkStore(int keyspaceIncarnation, long callersEpoch) {
    Keyspace keyspace = view.get().eventual(keyspaceIncarnation);
    if (keyspace.getOptions().getReadOnly()
        && Long.compareUnsigned(callersEpoch, keyspace.getFenceEpoch()) < 0) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "the keyspace is read-only as of epoch %d, but the caller has epoch %s"
              .formatted(keyspace.getFenceEpoch(), Long.toUnsignedString(callersEpoch)));
    }
  }

  /**
   * Returns the replica set in which every quorum has the writes that this node acknowledged.
   * During a move this is not the set of all holders, because a node that still awaits the slice
   * lacks rows (repair.md Q6).
   */
  private List<String> completeReplicas(SliceHolders holders) {
    List<String> read = holders.read();
    return read.contains(self) || holders.awaitRowsAt(self)
        ? read
        : holders.placed().getReplicasList();
  }

  private Held held(Keyspace keyspace, int slice, List<String> replicas) {
    ClusterState state = view.get();
    List<String> others = replicas.stream().filter(node -> !node.equals(self)).toList();
    QuorumRule sources = QuorumRule.of(others, needed(keyspace, replicas.size()));
    if (state.hasRegions()) { // a local write may be only in this node's region
      String region = state.regionOf(self);
      List<String> local =
          replicas.stream()
              .filter(node ->
                  state.regionOf(node).equals(region)
                      && !state.holdersOfSlice(slice).awaitRowsAt(node))
              .toList();
      List<String> neighbors = others.stream().filter(local::contains).toList();
      int overlap = Quorums.overlapping(local.size(), Quorums.majority(local.size()));
      sources =
          sources.and(new QuorumRule.Group(region, neighbors, Math.min(neighbors.size(), overlap)));
    }
    return new Held(new KeyspaceSlice(keyspace.getIncarnation(), slice), sources);
  }

  /**
   * Returns how many other replicas must be read to see every write that was stored by a majority,
   * or by the keyspace's default write quorum if that is smaller (repair.md Q5). Writes that only
   * this node had are lost.
   */
  public static int needed(Keyspace keyspace, int replicas) {
    Quorum defaultQuorum = keyspace.getOptions().getWriteQuorum();
    int stored = defaultQuorum == Quorum.QUORUM_ONE ? 1 : Quorums.majority(replicas);
    return Math.max(1, Math.min(replicas - 1, Quorums.overlapping(replicas, stored)));
  }
}
