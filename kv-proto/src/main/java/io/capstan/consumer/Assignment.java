package io.capstan.consumer;

import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;

/**
 * The work of one instance, as stored.
 *
 * @param definition the consumer's record, without the unassigned slices
 * @param share the bookmark of the instance's slices, or the default instance if it has none
 */
public record Assignment(ConsumerRecord definition, FeedBookmark share) {
  public static final Assignment NONE =
      new Assignment(ConsumerRecord.getDefaultInstance(), FeedBookmark.getDefaultInstance());

  public Assignment {
    definition =
        definition.toBuilder()
            .setUnassigned(definition.getUnassigned().toBuilder().clearCursors())
            .build();
    share = share.getCursorsCount() == 0 ? FeedBookmark.getDefaultInstance() : share;
  }
}
