package io.capstan.protocol;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.Spelling;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Quorum;
import java.util.Collection;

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

  /** Returns the error for a region in which the cluster has no node. */
  public static CapstanException unknownRegion(String name, Collection<String> known) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "the cluster has no region '%s', only %s; %s"
            .formatted(
                name,
                String.join(", ", known),
                Spelling.nearest(name, known)
                    .map(nearest -> "did you mean '" + nearest + "'?")
                    .orElse("name one of them, or none")));
  }
}
