package io.capstan.server.metadata;

import io.capstan.v1.Slice;
import java.util.List;

/**
 * The holders of a slice of the EVENTUAL keyspaces, including during a move (repair.md Q6). A move
 * has three steps: writes start to require a quorum of both the current and the next replicas,
 * reads switch to the next replicas, and the next replicas become the current ones. Immutable.
 */
public record SliceHolders(Slice placed) {
  /** Returns true if a move is in progress. */
  public boolean areChanging() {
    return placed.getNextReplicasCount() > 0;
  }

  /** Returns the replicas from which reads require a quorum. */
  public List<String> read() {
    return placed.getNextAreRead() ? placed.getNextReplicasList() : placed.getReplicasList();
  }

  /** Returns the replica sets in each of which writes require a quorum, the read set first. */
  public List<List<String>> written() {
    if (!areChanging()) {
      return List.of(read());
    }
    return List.of(
        read(), placed.getNextAreRead() ? placed.getReplicasList() : placed.getNextReplicasList());
  }

  /** Returns all nodes that hold the slice in whole or in part. */
  public List<String> all() {
    return written().stream().flatMap(List::stream).distinct().toList();
  }

  /** Returns true if the node holds the slice in whole or in part. */
  public boolean include(String node) {
    return placed.getReplicasList().contains(node) || placed.getNextReplicasList().contains(node);
  }

  /** Returns true if the move can advance without waiting for a node to receive rows. */
  public boolean needNoRows() {
    return !SliceTransition.awaitsRows(placed);
  }

  /** Returns true if the node has not finished receiving the slice. */
  public boolean awaitRowsAt(String node) {
    return !placed.getNextAreRead()
        && placed.getNextReplicasList().contains(node)
        && !placed.getReplicasList().contains(node);
  }

  /** Returns true if the current move only removes replicas. */
  public boolean areShrinking() {
    return SliceTransition.shrinks(placed);
  }

  /** Returns true if the node remains in a shrinking set that may still lack rows of the others. */
  public boolean mayConsolidateAt(String node) {
    return areShrinking() && !needNoRows() && placed.getNextReplicasList().contains(node);
  }
}
