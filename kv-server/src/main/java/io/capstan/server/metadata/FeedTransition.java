package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrBuilder;
import io.capstan.v1.Mode;
import java.util.Optional;

/**
 * The metadata transitions of change feeds (protocols/feed.md R28). Pure.
 *
 * <p>A feed's id and version are the epochs in which they were assigned. A recovery skips the
 * epochs that lost nodes may have reached, so new values also exceed those that no survivor has
 * seen.
 */
public final class FeedTransition {
  private FeedTransition() {}

  /**
   * Returns why the request's feed settings are invalid for the keyspace, or empty if they are
   * valid.
   */
  static Optional<String> validationError(KeyspaceOrBuilder keyspace, AlterKeyspaceRequest change) {
    long millis = retentionMillis(keyspace, change);
    long bytes = FeedOptions.maxBytes(change.getFeedMaxBytes());
    if (change.getFeedPrevious() && (millis == 0 || !supportsFeed(keyspace))) {
      return Optional.of(whyNoPrevious(keyspace));
    }
    if (millis == 0 && change.getFeedMaxBytes() == 0) {
      return Optional.empty();
    }
    if (!supportsFeed(keyspace)) {
      return Optional.of(
          "keyspace '%s' %s, so it cannot have a change feed; it can be watched without one"
              .formatted(
                  keyspace.getName(), keyspace.hasHistory() ? "has history" : "is EVENTUAL"));
    }
    if (millis == 0) {
      return Optional.of(
          "the change feed of keyspace '%s' is off, so it has no size limit; also set a retention, such as --feed 24h"
              .formatted(keyspace.getName()));
    }
    if (millis < FeedOptions.RETENTION_MILLIS_MIN || millis > FeedOptions.RETENTION_MILLIS_MAX) {
      return Optional.of(
          "the change feed's retention is %s; it must be from 1 second to 3650 days"
              .formatted(FeedOptions.retentionText(millis)));
    }
    return bytes < FeedOptions.BYTES_MIN || bytes > FeedOptions.BYTES_MAX
        ? Optional.of(
            "the change feed's size limit is %s; it must be from 1KiB to 1024GiB per shard"
                .formatted(FeedOptions.bytesText(bytes)))
        : Optional.empty();
  }

  private static String whyNoPrevious(KeyspaceOrBuilder keyspace) {
    String reason =
        keyspace.hasHistory()
            ? "has history, whose watches have previous values without it"
            : supportsFeed(keyspace)
                ? "has no feed; also set a retention, such as --feed 24h"
                : "is EVENTUAL, so its writes have no order and no previous value";
    return "--feed-previous is an option of a change feed, and keyspace '%s' %s"
        .formatted(keyspace.getName(), reason);
  }

  /** Applies a valid request in the given epoch. */
  static void apply(Keyspace.Builder keyspace, AlterKeyspaceRequest change, long epoch) {
    FeedSettings before = keyspace.getFeed();
    long millis = retentionMillis(keyspace, change);
    long bytes = change.hasFeedMaxBytes() ? change.getFeedMaxBytes() : before.getMaxBytes();
    boolean previous = change.hasFeedPrevious() ? change.getFeedPrevious() : before.getPrevious();
    if (change.getFeedAtLeast() && before.getRetentionMillis() != 0) {
      previous |= before.getPrevious();
      millis = Math.max(millis, before.getRetentionMillis());
      bytes = Math.max(FeedOptions.maxBytes(bytes), before.getMaxBytes());
    }
    FeedSettings.Builder after =
        before.toBuilder()
            .setRetentionMillis(millis)
            .setPrevious(millis != 0 && previous)
            .setMaxBytes(millis == 0 ? 0 : FeedOptions.maxBytes(bytes));
    if (!after.build().equals(before)) {
      keyspace.setFeed(
          after.setId(before.getRetentionMillis() == 0 ? epoch : before.getId()).setVersion(epoch));
    }
  }

  private static long retentionMillis(KeyspaceOrBuilder keyspace, AlterKeyspaceRequest change) {
    return change.hasFeedRetentionMillis()
        ? change.getFeedRetentionMillis()
        : keyspace.getFeed().getRetentionMillis();
  }

  /** Invalidates the keyspace's bookmarks, because its rows have changed without events. */
  static Keyspace.Builder restart(Keyspace.Builder keyspace, long epoch) {
    if (keyspace.hasFeed()) {
      keyspace.getFeedBuilder().setId(epoch).setVersion(epoch);
    }
    return keyspace;
  }

  /** Invalidates all bookmarks in the state's epoch. Idempotent. */
  static ClusterMetadata restartAll(ClusterMetadata state) {
    ClusterMetadata.Builder after = state.toBuilder();
    after.getKeyspacesBuilderList().forEach(keyspace -> restart(keyspace, state.getEpoch()));
    return after.build();
  }

  /** Like {@link #restartAll}, but also stops the feeds that only lost metadata had turned on. */
  public static ClusterMetadata afterMetadataLoss(ClusterMetadata state) {
    ClusterMetadata.Builder after = state.toBuilder();
    after.getKeyspacesBuilderList().stream()
        .filter(keyspace -> supportsFeed(keyspace) && !keyspace.hasFeed())
        .forEach(keyspace -> keyspace.setFeed(FeedSettings.getDefaultInstance()));
    return restartAll(after.build());
  }

  private static boolean supportsFeed(KeyspaceOrBuilder keyspace) {
    return keyspace.getMode() == Mode.MODE_STRONG && !keyspace.hasHistory();
  }
}
