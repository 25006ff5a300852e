package io.capstan.server.frontend.rest.consumers;

import com.google.protobuf.ByteString;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerId;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The pages of a consumer's changes, from the backlog of a restore or else from the feed. */
record ConsumerPages(
    ConsumerId id, ConsumerRecord record, SourceFeed feed, StoreAccess store, boolean previous) {
  /** Reads the next page. One of the backlog is always whole, and has its values. */
  CompletionStage<ChangePage> fetch(FeedBookmark from, int limit, boolean keysOnly) {
    if (!Backlog.isIn(from)) {
      return feed.read(
          FeedRead.newBuilder().setFrom(from).setLimit(limit).setKeysOnly(keysOnly), previous);
    }
    return store
        .scanAll(Backlog.pagePrefix(id, record.getBacklog().getId(), from))
        .thenApply(rows ->
            new Backlog(
                id,
                record.getBacklog(),
                key ->
                    Optional.ofNullable(rows.get(ByteString.copyFrom(key)))
                        .map(row -> row.getValue().toByteArray())))
        .thenApply(backlog -> ChangePage.of(from, backlog.read(from, previous)));
  }
}
