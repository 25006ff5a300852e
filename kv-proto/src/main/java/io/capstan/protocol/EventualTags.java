package io.capstan.protocol;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;

/** The handling of EVENTUAL keyspaces with hash tags for releases 1 to 3, which hash whole keys. */
public final class EventualTags {
  /** An addition to {@code min_write} with which no release creates or alters a keyspace. */
  private static final int BACKUP_MARK = 1_000_000;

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
    return with(cluster, false, 0);
  }

  /**
   * Works like {@link #hide}, and also marks the options of those keyspaces. Earlier backup tools
   * copy the options into their requests, which then fail instead of creating a keyspace without
   * tags.
   */
  public static GetClusterResponse hideForBackup(GetClusterResponse cluster) {
    return with(cluster, false, BACKUP_MARK);
  }

  /** Returns true if the options have the mark of {@link #hideForBackup}. */
  public static boolean isMarked(KeyspaceOptions options) {
    return options.getMinWrite() / BACKUP_MARK == 1;
  }

  /** Reverses {@link #hide} and {@link #hideForBackup}. */
  public static GetClusterResponse reveal(GetClusterResponse cluster) {
    return with(cluster, true, 0);
  }

  private static GetClusterResponse with(GetClusterResponse cluster, boolean hashTags, int mark) {
    GetClusterResponse.Builder changed = cluster.toBuilder();
    for (Keyspace.Builder keyspace : changed.getKeyspacesBuilderList()) {
      if (KeyspaceIncarnations.hasEventualTags(keyspace.getIncarnation())) {
        keyspace.setHashTags(hashTags);
        keyspace
            .getOptionsBuilder()
            .setMinWrite(keyspace.getOptions().getMinWrite() % BACKUP_MARK + mark);
      }
    }
    return changed.build();
  }
}
