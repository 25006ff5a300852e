package io.capstan.server.strong.migration;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.FeedBatch;
import io.capstan.log.v1.FeedCopy;
import io.capstan.log.v1.FeedHead;
import io.capstan.log.v1.FeedItem;
import io.capstan.log.v1.MigrationStep;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.feed.FeedView;
import io.capstan.server.core.feed.Positions;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.StoredRecords;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * The reader of the migrating slices' retained changes (protocols/feed.md R28). They never change,
 * so each feed is copied by position. Confined to the driver's thread.
 */
final class FeedExport {
  private static final int PAGE_BYTES = 512 << 10;

  private final ShardApplier source;
  private final ShardKeys keys;
  private final MigratedItems items;
  private final Consumer<MigrationStep.Item> out;
  private final Map<Integer, FeedCopy> copies = new TreeMap<>();

  FeedExport(ShardApplier source, MigratedItems items, Consumer<MigrationStep.Item> out) {
    this.source = source;
    this.keys = new ShardKeys(items.migration().getSource());
    this.items = items;
    this.out = out;
  }

  void resume(List<FeedCopy> bookmarks) {
    bookmarks.forEach(copy -> copies.put(copy.getKeyspaceIncarnation(), copy));
  }

  /** Returns the progress so far, including an item that is being passed to the consumer. */
  Collection<FeedCopy> bookmarks() {
    return copies.values();
  }

  /** Starts each new feed in the target, and then passes its keyspace to {@code started}. */
  void announce(IntConsumer started) {
    source
        .feeds()
        .forEach((keyspace, head) -> {
          long id = head.getConfig().getSettings().getId();
          FeedCopy known = copies.get(keyspace);
          if (head.getRunning() && (known == null || known.getId() != id) && migrates(keyspace)) {
            send(keyspace, head, FeedItem.newBuilder());
            started.accept(keyspace);
            copies.put(
                keyspace, FeedCopy.newBuilder().setKeyspaceIncarnation(keyspace).setId(id).build());
          }
        });
  }

  /** Exports the changes that the announced feeds have now, and runs a task between their pages. */
  void exportBacklog(Runnable betweenPages) {
    for (int keyspace : List.copyOf(copies.keySet())) {
      long end = source.feeds().getOrDefault(keyspace, FeedHead.getDefaultInstance()).getEnd();
      while (exportPage(keyspace, end)) {
        betweenPages.run();
      }
    }
  }

  /** Returns true if batches below the end may remain. */
  private boolean exportPage(int keyspace, long end) {
    FeedCopy copy = Objects.requireNonNull(copies.get(keyspace));
    try (RowStore.View view = source.snapshot()) {
      FeedView feed = open(view, keyspace);
      if (feed.id() != copy.getId()) {
        return false;
      }
      int bytes = 0;
      for (var found : feed.batches(copy.getPosition())) {
        long next = Positions.after(found.value());
        copies.put(keyspace, copy.toBuilder().setPosition(next).build());
        export(keyspace, feed.head(), found.value());
        bytes += found.value().getSerializedSize();
        if (bytes >= PAGE_BYTES) {
          return next < end;
        }
      }
      return false;
    }
  }

  private void export(int keyspace, FeedHead head, FeedBatch batch) {
    FeedBatch.Builder part = FeedBatch.newBuilder();
    batch.getChangesList().stream()
        .filter(change ->
            SliceRanges.contains(items.migration().getSlices(), change.getEvent().getSlice()))
        .forEach(part::addChanges);
    if (part.getChangesCount() > 0) {
      send(keyspace, head, FeedItem.newBuilder().setBatch(part));
    }
  }

  /** Exports the floors last, so that they cover the changes that were trimmed during the copy. */
  void exportFloors(RowStore.View view, AppliedRecord frozen) {
    for (int keyspace : source.feeds().keySet()) {
      FeedView feed = open(view, keyspace);
      if (feed.head().hasConfig() && migrates(keyspace)) {
        send(
            keyspace,
            feed.head(),
            FeedItem.newBuilder()
                .setFloors(feed.floors())
                .setCommitClockMillis(frozen.getCommitClockMillis()));
      }
    }
  }

  private boolean migrates(int keyspace) {
    return items.keyspaces().apply(keyspace).isPresent();
  }

  private FeedView open(RowStore.View view, int keyspace) {
    return FeedView.of(new StoredRecords(view, keys.feed(keyspace)));
  }

  private void send(int keyspace, FeedHead head, FeedItem.Builder item) {
    item.getHeadBuilder()
        .setConfig(head.getConfig())
        .setRunning(head.getRunning())
        .setEnd(head.getEnd());
    out.accept(
        MigrationStep.Item.newBuilder().setKeyspaceIncarnation(keyspace).setFeed(item).build());
  }
}
