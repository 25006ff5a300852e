package io.capstan.server.strong.migration;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.CopyBookmark;
import io.capstan.log.v1.MigrationStep.Item;
import io.capstan.server.core.ShardTime;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.StoredKeyspaces;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrigin.Predecessor;
import io.capstan.v1.Migration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The reader of the migrating slices on a replica of the source, while it keeps applying writes.
 *
 * <p>A key is read when the scan reaches it, and again after each later change. Its last item
 * therefore has its final state, and neither a long-lived snapshot nor a backlog is needed.
 * Confined to the driver's thread.
 */
final class SliceExport implements AutoCloseable {
  private static final PageLimit PAGE = new PageLimit(2000, 512 << 10);

  /** The changed keys that may wait for a feed's copy, so that a few hot rows cannot starve it. */
  private static final int WAITING_KEYS_MAX = 200;

  private final ShardApplier source;
  private final ShardKeys keys;
  private final MigratedItems items;
  private final Consumer<Item> out;
  private final RecentChanges recent;
  private final FeedExport feeds;
  private final ChangedKeys changed = new ChangedKeys();

  /** The key at which the scan continues, or null at its end. No later key has been exported. */
  private @Nullable RowKey cursor;

  /** All changes up to this entry have been exported, unless the scan will reach them. */
  private long exportedIndex;

  private boolean inPage;

  /** Subscribes to the source's changes. See {@link MigratedItems} for the keyspaces. */
  SliceExport(
      Migration migration,
      RecentChanges recent,
      IntFunction<Optional<Keyspace>> keyspaces,
      Map<Integer, Predecessor> predecessors,
      Consumer<Item> out) {
    this.source = recent.source;
    this.recent = recent;
    this.keys = new ShardKeys(migration.getSource());
    this.out = out;
    this.cursor = keys.row(0, ByteString.EMPTY);
    this.exportedIndex = source.recorded().index();
    try (RowStore.View view = source.snapshot()) {
      this.items =
          new MigratedItems(migration, keyspaces, predecessors, ShardTime.of(applied(view)));
    }
    this.feeds = new FeedExport(source, items, out);
    recent.subscribe(changed);
  }

  /**
   * Continues an earlier export. Returns false if that is impossible, and this one must be closed.
   */
  boolean resume(CopyBookmark bookmark) {
    cursor =
        bookmark.getCursor().isEmpty() ? null : RowKey.parse(bookmark.getCursor().toByteArray());
    exportedIndex = bookmark.getIndex();
    feeds.resume(bookmark.getFeedsList());
    return bookmark.getTimeOffsetMillis() == items.time().offsetMillis()
        && recent.replay(exportedIndex, changed);
  }

  /**
   * Returns the bookmark for all items so far, including one that is being passed to the consumer.
   */
  CopyBookmark bookmark() {
    return CopyBookmark.newBuilder()
        .setCursor(cursor == null ? ByteString.EMPTY : ByteString.copyFrom(cursor.toBytes()))
        .setIndex(exportedIndex)
        .addAllFeeds(feeds.bookmarks())
        .setTimeOffsetMillis(items.time().offsetMillis())
        .build();
  }

  /** Returns the key at which the scan continues, or empty at its end. */
  Optional<RowKey> cursor() {
    return Optional.ofNullable(cursor);
  }

  /**
   * Returns true if the item being passed to the consumer is one that the scan has just reached.
   */
  boolean isInPage() {
    return inPage;
  }

  void exportNextPage() {
    feeds.announce(this::exportExpiringRowsAgain);
    inPage = true;
    for (Entry entry : nextPage(Objects.requireNonNull(cursor))) {
      cursor = RowKey.parse(RowKey.successor(entry.key()));
      items.of(RowKey.parse(entry.key()), key -> entry.value()).ifPresent(out);
    }
    inPage = false;
  }

  /** Reads a page, or moves the cursor to the next keyspace and returns no entries. */
  private List<Entry> nextPage(RowKey from) {
    int keyspace = from.keyspaceIncarnation();
    // Even a pinned keyspace can have copies of idempotency records that migrate.
    boolean migrates =
        from.kind() == RowKey.Kind.IDEMPOTENCY || items.keyspaces().apply(keyspace).isPresent();
    try (RowStore.View view = source.snapshot()) {
      List<Entry> page =
          migrates
              ? view.scan(from.toBytes(), prefix(from.kind(), keyspace).toPrefixEndBytes(), PAGE)
              : List.of();
      if (page.isEmpty()) {
        cursor = nextPrefix(view, from.kind(), keyspace);
      }
      return page;
    }
  }

  private @Nullable RowKey nextPrefix(RowStore.View view, RowKey.Kind kind, int keyspace) {
    OptionalInt next =
        keyspace == -1 ? OptionalInt.empty() : StoredKeyspaces.from(view, kind, keyspace + 1);
    if (next.isPresent()) {
      return prefix(kind, next.getAsInt());
    }
    return kind == RowKey.Kind.ROW ? keys.idempotency(0) : null;
  }

  private RowKey prefix(RowKey.Kind kind, int keyspace) {
    return new RowKey(kind, keyspace, keys.shard(), ByteString.EMPTY);
  }

  /** Exports the keys that have changed since the last call, unless the scan will reach them. */
  void exportChanges() {
    long upTo = source.recorded().index(); // An entry's changes are reported before it is recorded.
    Set<RowKey> taken = changed.take();
    recent.requireOpen();
    try (RowStore.View view = source.snapshot()) {
      for (RowKey key : taken) {
        if (isScanned(key)) {
          items.of(key, view::get).ifPresent(out);
        }
      }
    }
    exportedIndex = upTo;
  }

  private boolean isScanned(RowKey key) {
    return cursor == null || Arrays.compareUnsigned(key.toBytes(), cursor.toBytes()) < 0;
  }

  /** Exports the feeds' changes so far and, between their pages, accumulated changes of rows. */
  void exportFeeds(Runnable betweenPages) {
    feeds.announce(this::exportExpiringRowsAgain);
    feeds.exportBacklog(() -> {
      if (changed.size() > WAITING_KEYS_MAX) {
        exportChanges();
      }
      betweenPages.run();
    });
  }

  /** Until the target knew of the feed, it may have deleted rows whose expiry it must report. */
  private void exportExpiringRowsAgain(int keyspace) {
    if (!isScanned(keys.row(keyspace, ByteString.EMPTY))) {
      return;
    }
    try (RowStore.View view = source.snapshot()) {
      for (Entry entry : view.entries(keys.expiries(keyspace), PAGE)) {
        RowKey row = keys.row(keyspace, ShardKeys.userKeyOf(RowKey.parse(entry.key())));
        if (isScanned(row)) {
          items.of(row, view::get).ifPresent(out);
        }
      }
    }
  }

  /** Exports the rest once this replica has applied the freeze, and returns its applied record. */
  AppliedRecord exportRest() {
    exportFeeds(() -> {});
    exportChanges();
    try (RowStore.View view = source.snapshot()) {
      AppliedRecord applied = applied(view);
      if (applied.getTimeOffsetMillis() != items.time().offsetMillis()) {
        throw CapstanException.of(Failure.UNAVAILABLE, "shard time was reset during the copy");
      }
      feeds.exportFloors(view, applied);
      out.accept(Item.newBuilder().setSessionsFollow(true).build());
      view.entries(keys.sessions(), PAGE).forEach(session -> items.ofSession(session).forEach(out));
      return applied;
    }
  }

  private AppliedRecord applied(RowStore.View view) {
    return AppliedRecords.read(view, keys).orElseThrow();
  }

  @Override
  public void close() {
    recent.subscribe(null);
  }
}
