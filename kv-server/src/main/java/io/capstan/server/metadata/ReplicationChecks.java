package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.Member;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/** The preconditions for changing the replication factor. Pure. */
final class ReplicationChecks {
  static final int REPLICATION_MAX = 7;

  private ReplicationChecks() {}

  /** Throws unless the cluster's format, its nodes and its keyspaces allow the factor. */
  static void requireValid(ClusterState state, int replication, int holders) {
    state.require(Feature.REPLICATION_CHANGES);
    if (replication < 1 || replication > REPLICATION_MAX) {
      throw invalid(
          "the replication factor must be 1 to %d, not %d".formatted(REPLICATION_MAX, replication));
    }
    if (replication > Math.max(holders, state.metadata().getReplication())) {
      throw invalid(
          "a replication factor of %d needs as many nodes that hold data, but the cluster has %d; add nodes first (kv admin node add)"
              .formatted(replication, holders));
    }
    if (!state.hasRegions()) {
      requireWritable(state, List.of(replication));
    }
  }

  /** Throws unless every keyspace can meet its {@code min_write} with these replicas by region. */
  static void requireWritable(ClusterState state, Collection<Integer> counts) {
    state.metadata().getKeyspacesList().forEach(keyspace -> requireWritable(keyspace, counts));
  }

  private static void requireWritable(Keyspace keyspace, Collection<Integer> counts) {
    KeyspaceOptions options = keyspace.getOptions();
    int write = QuorumOptions.smallestWrite(options, counts);
    if (options.getMinWrite() > write) {
      throw invalid(
          "keyspace '%s' has min_write %d, but its writes would wait for %d of %d replicas; first run kv keyspace alter %s --min-write %d"
              .formatted(
                  keyspace.getName(),
                  options.getMinWrite(),
                  write,
                  QuorumOptions.total(counts),
                  keyspace.getName(),
                  write));
    }
  }

  /**
   * Returns the nodes on which to place the data. An increase needs every node, because writes to a
   * slice may have to wait for its new replica. A reduction uses only the reachable nodes.
   *
   * @throws CapstanException UNAVAILABLE if too few nodes are reachable
   */
  static List<Member> usable(
      ClusterState state, int replication, List<Member> holders, Predicate<String> reachable) {
    boolean reduces =
        replication < state.metadata().getReplication()
            || state.shards().stream().anyMatch(shard -> shard.getReplicasCount() > replication)
            || (!state.hasRegions()
                && state.metadata().getSlicesList().stream()
                    .anyMatch(slice -> slice.getReplicasCount() > replication));
    return live(holders, reduces ? replication : holders.size(), reachable);
  }

  /** Returns the reachable holders, which must be all of them or at least {@code wanted}. */
  static List<Member> live(List<Member> holders, int wanted, Predicate<String> reachable) {
    List<Member> live = holders.stream().filter(node -> reachable.test(node.id())).toList();
    int needed = Math.min(wanted, holders.size());
    if (live.size() < needed) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the change needs %d running nodes, but %s cannot be reached. Start or replace those nodes"
              .formatted(
                  needed, holders.stream().map(Member::id).filter(reachable.negate()).toList()));
    }
    return live;
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
