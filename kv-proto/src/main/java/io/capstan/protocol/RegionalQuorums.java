package io.capstan.protocol;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Node;
import io.capstan.v1.Quorum;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The checks that a caller makes before it names a region, or a quorum that counts by region. */
public final class RegionalQuorums {
  private RegionalQuorums() {}

  public static boolean isRegional(Quorum quorum) {
    return quorum == Quorum.QUORUM_LOCAL_MAJORITY || quorum == Quorum.QUORUM_EACH_MAJORITY;
  }

  /**
   * Returns the error for a regional quorum in a cluster that lists no regions. The request must
   * not be sent, because a node of release 3 would read the quorum as MAJORITY.
   */
  public static CapstanException unsupportedBy(GetClusterResponse cluster) {
    return Feature.REGIONS.isIn(cluster)
        ? CapstanException.of(
            Failure.INVALID_ARGUMENT,
            "the quorums local-majority and each-majority need replica counts by region, and this cluster has none; use majority, or see kv admin replication --help")
        : Feature.REGIONS.refusal();
  }

  /** Returns true if a keyspace's default for reads or writes is regional. */
  public static boolean areIn(KeyspaceOptions options) {
    return isRegional(options.getReadQuorum()) || isRegional(options.getWriteQuorum());
  }

  public static boolean areIn(AlterKeyspaceRequest change) {
    return isRegional(change.getReadQuorum()) || isRegional(change.getWriteQuorum());
  }

  /** Returns an error if every node has a region, but none has this one, and otherwise null. */
  public static @Nullable CapstanException misspelling(String name, List<Node> nodes) {
    if (nodes.stream()
        .map(Node::getRegion)
        .anyMatch(region -> region.isEmpty() || region.equals(name))) {
      return null;
    }
    List<String> known = nodes.stream().map(Node::getRegion).distinct().sorted().toList();
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "the cluster has no region '%.64s'; name one of %s, or none".formatted(name, known));
  }
}
