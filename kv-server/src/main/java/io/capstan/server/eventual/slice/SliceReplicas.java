package io.capstan.server.eventual.slice;

import io.capstan.server.eventual.antientropy.FileRepair;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.ingest.DeferredWrites;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.CountedReplica;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.RepairingReplica;
import io.capstan.server.eventual.replica.RepairingReplica.Coverage;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.SliceHolders;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The replicas of EVENTUAL keyspaces by node: the peers' replicas, and this node's replica with the
 * decorators that each kind of caller needs. Thread-safe.
 */
public final class SliceReplicas {
  private final String self;
  private final MembershipView view;
  private final EventualSlices slices;
  private final RemoteReplicas remotes;
  private final DeferredWrites local;
  private final Replica copying;
  private final CountedReplica counted;

  /**
   * Decorates this node's replica.
   *
   * @param closed the stamps up to which old rows are rejected
   * @param completeness tracks whether the store has lost rows
   */
  public SliceReplicas(
      String self,
      MembershipView view,
      EventualSlices slices,
      LocalReplica localReplica,
      ClosedStamps closed,
      Completeness completeness,
      FileRepair fileRepair,
      RemoteReplicas remotes,
      Function<RepairingReplica, DeferredWrites> deferring) {
    this.self = self;
    this.view = view;
    this.slices = slices;
    this.remotes = remotes;
    local =
        deferring.apply(
            new RepairingReplica(
                localReplica,
                this::others,
                closed,
                slice -> slices.coverage(slice, completeness.loss().isPresent())));
    // A slice that has moved away is merged with the other replicas before it is deleted.
    copying =
        new RepairingReplica(
            localReplica.takingOldRows(), this::others, closed, slice -> Coverage.SOME);
    counted = new CountedReplica(fileRepair.guard(local), completeness);
  }

  /** Returns this node's replica for anti-entropy and tombstone GC. */
  public DeferredWrites local() {
    return local;
  }

  /** Returns this node's replica for rebuilds and slice transfers, which accepts old rows. */
  public Replica copying() {
    return copying;
  }

  /** Returns this node's replica for quorum operations. */
  public CountedReplica counted() {
    return counted;
  }

  /** Returns a node's replica for quorum operations. Never empty. */
  public Optional<Replica> of(String node) {
    return Optional.of(node.equals(self) ? counted : remotes.of(node));
  }

  /** Returns all replicas of a slice if this node is the first and the slice is not moving. */
  public List<Replica> folding(int slice) {
    SliceHolders holders = view.get().holdersOfSlice(slice);
    return holders.areChanging() || !holders.read().get(0).equals(self)
        ? List.of()
        : holders.read().stream().flatMap(node -> of(node).stream()).toList();
  }

  private RepairingReplica.Others others(ReplicaKey key) {
    Held held = slices.held(key.keyspaceIncarnation(), key.slice());
    SliceHolders holders = view.get().holdersOfSlice(key.slice());
    List<Replica> replicas =
        held.others().stream()
            // A node that still awaits the slice lacks rows.
            .filter(node -> !holders.awaitRowsAt(node))
            .flatMap(node -> of(node).stream())
            .toList();
    return new RepairingReplica.Others(
        replicas,
        responders -> held.sources().isMetBy(node -> responders.contains(remotes.of(node))));
  }
}
