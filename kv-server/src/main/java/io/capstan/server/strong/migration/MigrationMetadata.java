package io.capstan.server.strong.migration;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** A migration's access to the cluster metadata. Thread-safe. */
public interface MigrationMetadata {
  /** See {@link MetadataGroup#propose}. */
  CompletionStage<?> propose(MetadataCommand command);

  /** See {@link MetadataGroup#latest}. */
  CompletionStage<ClusterState> latest();

  /** See {@link Hellos#epochs}. */
  CompletionStage<Map<String, Long>> epochs(List<Node> members);

  static MigrationMetadata of(MetadataGroup group, PeerClient peers) {
    return new MigrationMetadata() {
      @Override
      public CompletionStage<?> propose(MetadataCommand command) {
        return group.propose(command);
      }

      @Override
      public CompletionStage<ClusterState> latest() {
        return group.latest();
      }

      @Override
      public CompletionStage<Map<String, Long>> epochs(List<Node> members) {
        return Hellos.epochs(peers, members);
      }
    };
  }
}
