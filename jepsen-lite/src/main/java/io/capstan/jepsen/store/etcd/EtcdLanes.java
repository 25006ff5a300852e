package io.capstan.jepsen.store.etcd;

import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The lanes of the etcd API, with the guarantees that etcd's documentation (<em>KV API
 * guarantees</em>) gives for each. The lanes differ only in reads; all writes go through Raft.
 */
public final class EtcdLanes {
  /**
   * The guarantees of serializable reads, which return the node's local state, a prefix of the log.
   * That state only advances, and a node applies a write before acknowledging it, so a process that
   * stays on one node observes sequential consistency. A process that switches nodes may read older
   * data, and etcd has no sessions to prevent that. Session guarantees are therefore excluded.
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
   * Returns the lanes for one store.
   *
   * @param prefix the prefix of the lane names
   * @param mode a human-readable name of the replication mode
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
