package io.capstan.backup;

import io.capstan.client.routing.ClusterView;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.function.Consumer;

/** The keyspaces that a backup's manifest records, and the warnings of those that it omits. */
record RecordedKeyspaces(Consumer<String> warnings) {
  /** Describes a cluster without the keyspaces that a restore has only partially filled. */
  GetClusterResponse of(ClusterView cluster) {
    var complete = cluster.toProto().toBuilder().clearKeyspaces();
    for (Keyspace keyspace : cluster.toProto().getKeyspacesList()) {
      if (keyspace.hasLoad() || TargetKeyspaces.isTemporary(keyspace.getName())) {
        warnings.accept(
            "keyspace \"%s\" is being restored, so this backup omits it"
                .formatted(keyspace.getName()));
      } else {
        complete.addKeyspaces(settings(keyspace));
      }
    }
    return complete.build();
  }

  /** Removes the state that has no meaning in a restored keyspace. */
  private static Keyspace.Builder settings(Keyspace keyspace) {
    Keyspace.Builder recorded =
        keyspace.toBuilder()
            .clearReplacingEpoch()
            .clearOverLimit()
            .clearConversion()
            .clearConversionAbandoned()
            .clearOrigin()
            .clearFenceEpoch()
            .clearFormerName();
    if (keyspace.getIndexes().getIndexesCount() == 0) {
      recorded.clearIndexes();
    }
    // Formats 1 and 2 have no field for a feed that was turned off.
    return FeedOptions.isOn(keyspace) ? recorded : recorded.clearFeed();
  }

  /** Throws {@link PassFailedException} if a conversion has dropped EVENTUAL rows of the backup. */
  static void requireUnconverted(GetClusterResponse recorded, ClusterView later) {
    for (Keyspace keyspace : recorded.getKeyspacesList()) {
      if (keyspace.getMode() == Mode.MODE_EVENTUAL
          && new LaterChanges(later).wasConverted(keyspace.getIncarnation())) {
        throw new PassFailedException(
            "keyspace \"%s\" was converted during the copy".formatted(keyspace.getName()));
      }
    }
  }

  /** Omits the EVENTUAL keyspaces whose rows the nodes may have deleted during the copy. */
  GetClusterResponse withoutDropped(GetClusterResponse recorded, ClusterView later) {
    List<Integer> live = later.keyspaces().stream().map(Keyspace::getIncarnation).toList();
    var remaining = recorded.toBuilder().clearKeyspaces();
    for (Keyspace keyspace : recorded.getKeyspacesList()) {
      if (keyspace.getMode() == Mode.MODE_EVENTUAL && !live.contains(keyspace.getIncarnation())) {
        warnings.accept(
            "keyspace \"%s\" was dropped or replaced during the copy, so this backup omits it"
                .formatted(keyspace.getName()));
      } else {
        remaining.addKeyspaces(keyspace);
      }
    }
    return remaining.build();
  }
}
