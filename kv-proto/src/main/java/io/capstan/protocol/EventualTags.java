package io.capstan.protocol;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;

/** The handling of EVENTUAL keyspaces with hash tags for releases 1 to 3, which hash whole keys. */
public final class EventualTags {
  private EventualTags() {}

  /** Throws OPERATION_UNSUPPORTED if a client that hashes whole keys would misplace the rows. */
  public static void requireUntagged(Keyspace keyspace) {
    if (KeyspaceIncarnations.hasEventualTags(keyspace.getIncarnation())) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' is EVENTUAL with hash tags, which clients of releases 1 to 3 cannot use; upgrade the client (your own gRPC client must set knows_eventual_tags)"
              .formatted(keyspace.getName()));
    }
  }

  /**
   * Clears {@code hash_tags} in EVENTUAL keyspaces, because earlier backup tools would restore them
   * as STRONG. The incarnations still record the tags.
   */
  public static GetClusterResponse hide(GetClusterResponse cluster) {
    return withFlag(cluster, false);
  }

  /** Reverses {@link #hide}. */
  public static GetClusterResponse reveal(GetClusterResponse cluster) {
    return withFlag(cluster, true);
  }

  private static GetClusterResponse withFlag(GetClusterResponse cluster, boolean hashTags) {
    GetClusterResponse.Builder changed = cluster.toBuilder();
    for (Keyspace.Builder keyspace : changed.getKeyspacesBuilderList()) {
      if (KeyspaceIncarnations.hasEventualTags(keyspace.getIncarnation())) {
        keyspace.setHashTags(hashTags);
      }
    }
    return changed.build();
  }
}
