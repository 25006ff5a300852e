package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.LoadChange;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLoad;
import io.capstan.v1.Mode;
import java.util.Optional;

/** The metadata transitions that close a keyspace for a load, and open it again (decision 035). */
public final class LoadTransition {
  private LoadTransition() {}

  static MetadataResult apply(ClusterMetadata state, LoadChange change) {
    try {
      Keyspace before = keyspace(state, change.getKeyspaceIncarnation());
      Keyspace after =
          change.hasBegin()
              ? begin(state, before, change.getBegin())
              : end(before, change.getEnd(), state.getEpoch() + 1);
      ClusterMetadata next =
          after.equals(before)
              ? state
              : MetadataTransition.nextEpoch(state)
                  .setKeyspaces(state.getKeyspacesList().indexOf(before), after)
                  .build();
      return MetadataResult.newBuilder().setMetadata(next).setKeyspace(after).build();
    } catch (CapstanException refusal) {
      return MetadataTransition.refused(state, refusal.failure(), refusal.error().getMessage());
    }
  }

  /** Returns the target of a load, or throws KEYSPACE_GONE. */
  public static Keyspace keyspace(ClusterMetadata state, int incarnation) {
    return state.getKeyspacesList().stream()
        .filter(each -> each.getIncarnation() == incarnation)
        .filter(each -> !Conversions.isHidden(each.getName()))
        .findAny()
        .orElseThrow(() ->
            CapstanException.of(
                Failure.KEYSPACE_GONE, "the keyspace was dropped or replaced during the restore"));
  }

  private static Keyspace begin(ClusterMetadata state, Keyspace keyspace, KeyspaceLoad load) {
    if (keyspace.hasLoad()) {
      if (!keyspace.getLoad().getSource().equals(load.getSource())) {
        throw CapstanException.of(Failure.INVALID_ARGUMENT, describe(keyspace));
      }
      return keyspace;
    }
    if (Conversions.isRunning(keyspace)) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, Conversions.describe(keyspace));
    }
    // A delayed command must not close the keyspace after its load has ended.
    if (load.getId() != state.getEpoch() + 1) {
      throw CapstanException.of(Failure.EPOCH_STALE, "the cluster has changed; try again");
    }
    if (keyspace.hasHistory()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED, "a keyspace with history cannot ingest files");
    }
    if (migrates(keyspace) && state.getMigrationsCount() > 0) {
      throw CapstanException.of(Failure.OPERATION_UNSUPPORTED, "shards are being split or merged");
    }
    // Repair can take a row from before the cutoff for a deleted one, unless all replicas have it.
    long startMillis =
        Math.max(
            load.getStartMillis(),
            PurgeTransition.latestCutoffMillis(state, keyspace.getIncarnation()));
    return keyspace.toBuilder().setLoad(load.toBuilder().setStartMillis(startMillis)).build();
  }

  private static Keyspace end(Keyspace keyspace, long id, long epoch) {
    return keyspace.hasLoad() && keyspace.getLoad().getId() == id
        ? FeedTransition.restart(keyspace.toBuilder().clearLoad(), epoch).build()
        : keyspace;
  }

  private static boolean migrates(Keyspace keyspace) {
    return keyspace.getMode() == Mode.MODE_STRONG && !ShardLayout.isPinned(keyspace);
  }

  /**
   * Returns why a load rules out splits and merges, which would miss its rows, or empty if none
   * does.
   */
  static Optional<String> migrationHold(ClusterMetadata state) {
    return state.getKeyspacesList().stream()
        .filter(each -> each.hasLoad() && migrates(each))
        .findFirst()
        .map(LoadTransition::describe);
  }

  static String describe(Keyspace loading) {
    return "keyspace '%s' is being restored from %s; wait or, if kv backup restore was interrupted, run it again or drop the keyspace"
        .formatted(loading.getName(), loading.getLoad().getSource());
  }
}
