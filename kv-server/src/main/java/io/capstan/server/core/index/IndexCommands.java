package io.capstan.server.core.index;

import io.capstan.log.v1.BuildIndex;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.IndexConfig;
import io.capstan.log.v1.IndexHead;
import io.capstan.v1.Keyspace;
import org.jspecify.annotations.Nullable;

/** The commands that define and build a shard's indexes. Both may be repeated or delayed. */
public final class IndexCommands {
  private IndexCommands() {}

  /** Returns true if a shard with this head, or with none, lacks the keyspace's definitions. */
  public static boolean isOutdated(@Nullable IndexHead head, Keyspace keyspace) {
    return keyspace.getIndexes().getVersion() > IndexHeads.version(head);
  }

  /** Returns the command that copies the definitions from the metadata to a shard's log. */
  public static Command configure(Keyspace keyspace) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .setConfigureIndexes(
            IndexConfig.newBuilder()
                .setSettings(keyspace.getIndexes())
                .setHashTags(keyspace.getHashTags()))
        .build();
  }

  /** Returns a step of a keyspace's builds. */
  public static Command build(int keyspaceIncarnation, int rowsMax) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(keyspaceIncarnation)
        .setBuildIndex(BuildIndex.newBuilder().setRowsMax(rowsMax))
        .build();
  }
}
