package io.capstan.server.core.feed;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.FeedConfig;
import io.capstan.log.v1.FeedHead;
import io.capstan.v1.Keyspace;
import org.jspecify.annotations.Nullable;

/** The command that copies a feed's settings from the metadata to a shard's log. */
public final class FeedCommands {
  private FeedCommands() {}

  /** Returns true if a shard with this head, or with none, lacks the keyspace's settings. */
  public static boolean isOutdated(@Nullable FeedHead head, Keyspace keyspace) {
    return keyspace.getFeed().getVersion()
        > (head == null ? 0 : head.getConfig().getSettings().getVersion());
  }

  /** Returns the command, which may be repeated or delayed. */
  public static Command configure(Keyspace keyspace) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .setConfigureFeed(
            FeedConfig.newBuilder()
                .setSettings(keyspace.getFeed())
                .setHashTags(keyspace.getHashTags())
                .setPinned(keyspace.getPinned()))
        .build();
  }
}
