package io.capstan.server.eventual.quorum;

import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.LeafRead;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A replica's response to a read that carried the coordinator's Merkle leaves (quorums.md Q16).
 *
 * @param confirmed the positions of the keys for which the replica has the coordinator's row; must
 *     not be modified
 * @param depths the depth of each slice's tree that was too shallow for its leaf
 * @param others the rows of the remaining keys
 */
public record Confirmation<T>(BitSet confirmed, Map<Integer, Integer> depths, T others) {
  /** Compares leaves with a local replica's, and returns the keys whose rows must be read. */
  static Confirmation<List<ReplicaKey>> compare(
      Replica local, List<ReplicaKey> keys, List<? extends @Nullable Leaf> leaves) {
    BitSet confirmed = new BitSet(keys.size());
    Map<Integer, Integer> depths = new HashMap<>();
    List<ReplicaKey> others = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      Leaf theirs = leaves.get(i);
      LeafRead own = theirs == null ? null : local.leaf(keys.get(i), theirs.bits());
      if (own != null && own.leaf().equals(theirs) && own.isValid()) {
        confirmed.set(i);
      } else {
        others.add(keys.get(i));
        if (theirs != null && own != null && own.leaf().bits() < theirs.bits()) {
          depths.put(keys.get(i).slice(), own.leaf().bits());
        }
      }
    }
    return new Confirmation<>(confirmed, depths, others);
  }

  <U> Confirmation<U> with(U rows) {
    return new Confirmation<>(confirmed, depths, rows);
  }
}
