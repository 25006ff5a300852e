package io.capstan.jepsen.store.etcd;

import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The ways to use the etcd API, and what etcd's documentation (<em>KV API guarantees</em>) promises
 * of each. Writes are the same in both: they go through Raft.
 */
public final class EtcdLanes {
  /**
   * Reads of the asked node's own state, which is that of some earlier moment of the log. That
   * state only moves forward and a node has applied what it acknowledges, so a process that stays
   * at one node sees a sequential order; one that goes from node to node may see time go back, and
   * etcd has no sessions to prevent it. So nothing that a process could rely on between its own
   * operations is promised, only what concerns the log.
   */
  private static final Set<Guarantee> OF_SERIALIZABLE =
      Set.of(
          Guarantee.CONSISTENT_PREFIX,
          Guarantee.NO_DUPLICATES,
          Guarantee.CONVERGENCE,
          Guarantee.NO_LOST_WRITES,
          Guarantee.NO_RESURRECTION,
          Guarantee.NO_INVENTION);

  private EtcdLanes() {}

  /**
   * Those of one store.
   *
   * @param prefix of their names
   * @param mode what kind of replication it is, for a person
   */
  public static List<Lane> named(String prefix, String mode) {
    Set<Guarantee> all = EnumSet.allOf(Guarantee.class);
    return List.of(
        new Lane(
            prefix + "linearizable",
            mode,
            "linearizable range",
            all,
            Optional.of(Duration.ZERO),
            true,
            false,
            false,
            Set.of(),
            false,
            true),
        new Lane(
            prefix + "serializable",
            mode,
            "serializable range",
            OF_SERIALIZABLE,
            Optional.empty(),
            true,
            false,
            true));
  }
}
