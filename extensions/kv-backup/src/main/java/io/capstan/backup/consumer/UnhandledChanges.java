package io.capstan.backup.consumer;

import com.google.protobuf.ByteString;
import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.ChainReader;
import io.capstan.backup.archive.Window;
import io.capstan.client.Row;
import io.capstan.client.shell.CommandFailed;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerState;
import io.capstan.protocol.DecimalNumber;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.FeedPositions;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.feed.FeedView;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.watch.FeedBookmarks;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The changes between a restored bookmark and the restored state of its source, in order per key.
 * They come from an earlier restore's backlog, the feed in the backup, and the archive.
 */
final class UnhandledChanges {
  /** The most by which the commit times of two shards differ, if their clocks are correct. */
  private static final long SKEW_MILLIS = 1_000;

  private final ConsumerState state;
  private final RestoredKeyspace store;
  private final RestoredKeyspace source;
  private final Archive archive;
  private final Backlog backlog;

  /** The consumer's place in the feed. */
  private final FeedBookmark bookmark;

  UnhandledChanges(
      ConsumerState state, RestoredKeyspace store, RestoredKeyspace source, Archive archive) {
    this.state = state;
    this.store = store;
    this.source = source;
    this.archive = archive;
    this.backlog = new Backlog(state.id(), state.record().getBacklog(), this::storedValue);
    this.bookmark = backlog.skip(state.bookmark());
  }

  private Optional<byte[]> storedValue(byte[] key) {
    Iterator<Row> rows = store.rowsFrom(key);
    return Optional.ofNullable(rows.hasNext() ? rows.next() : null)
        .filter(row -> Arrays.equals(row.key(), key))
        .map(Row::value);
  }

  /** Returns true if the bookmark belongs to the source's feed, which has trimmed none it needs. */
  boolean areRetained() {
    ConsumerRecord record = state.record();
    return record.getClusterIncarnation() == source.cluster().incarnation()
        && record.getKeyspaceIncarnation() == source.keyspace().getIncarnation()
        && FeedOptions.isOn(source.keyspace())
        && bookmark.getId() == source.keyspace().getFeed().getId()
        && parts().stream().allMatch(this::isRetained);
  }

  private List<ShardLayout.Part> parts() {
    return source.cluster().layout().parts(source.keyspace(), FeedBookmarks.span(bookmark));
  }

  private FeedView feedOf(ShardLayout.Part part) {
    return source.contents().feed(source.keyspace(), part.shard().getId());
  }

  private List<FeedCursor> startedCursors(ShardLayout.Part part) {
    return FeedBookmarks.within(bookmark, part.slices()).getCursorsList().stream()
        .filter(Backlog::hasStarted)
        .toList();
  }

  private boolean isRetained(ShardLayout.Part part) {
    FeedView feed = feedOf(part);
    if (feed.id() != bookmark.getId() || !feed.head().getRunning()) {
      return false;
    }
    List<Long> floors = feed.floors().getPositionsList();
    for (FeedCursor cursor : startedCursors(part)) {
      // Release 4 stores 0 for the oldest change, which promises at least those since the reset.
      long needed =
          cursor.getPosition() == 0
              ? FeedPositions.at(state.record().getStartedMillis() - SKEW_MILLIS)
              : cursor.getPosition();
      for (int i = 0; i < cursor.getSlices(); i++) {
        int slice = cursor.getFirstSlice() + i;
        if (needed < floors.get(slice) && needed < firstArchived(slice)) {
          return false;
        }
      }
    }
    return true;
  }

  /** Returns the position from which a slice's changes are taken from the archive. */
  private long firstArchived(int slice) {
    Window window = source.window();
    return window == null
        ? Long.MAX_VALUE
        : Objects.requireNonNull(FeedBookmarks.cursorOf(window.mark().getBookmark(), slice))
            .getPosition();
  }

  /**
   * Passes on the changes, which must be {@linkplain #areRetained retained}. Returns true if the
   * consumer has also handled later ones, which the restored source lacks.
   */
  boolean read(Consumer<Change> sink) throws IOException {
    Consumer<Change> filtered =
        change -> {
          if (concerns(change)) {
            sink.accept(change);
          }
        };
    readBacklog(filtered);
    parts().forEach(part -> readFeed(part, filtered));
    Window window = source.window();
    return window == null
        ? parts().stream().anyMatch(this::isAhead)
        : readArchive(window, filtered);
  }

  /**
   * Returns false for other keys, and for values that the initial scan will deliver. Removals ahead
   * of the scan are kept, because a listener receives them.
   */
  boolean concerns(Change change) {
    FeedCursor cursor = FeedBookmarks.cursorOf(bookmark, change.getEvent().getSlice());
    return cursor != null
        && Backlog.hasStarted(cursor)
        && KeyRanges.contains(state.record().getKeys(), change.getKey())
        && !(change.hasAfter() && FeedBookmarks.awaitsScan(cursor, change.getKey()));
  }

  private void readBacklog(Consumer<Change> sink) {
    FeedBookmark left = FeedBookmarks.scannedTo(state.bookmark(), null);
    while (Backlog.isIn(left)) {
      ChangesResult page = backlog.read(left, /* previous= */ true);
      page.getChangesList().forEach(sink);
      left = FeedBookmarks.update(left, page.getFeed().getNext());
    }
  }

  /** Reads only the shard's own slices, since it keeps the changes of those that it gave away. */
  private void readFeed(ShardLayout.Part part, Consumer<Change> sink) {
    FeedBookmark from =
        FeedBookmarks.scannedTo(FeedBookmarks.within(bookmark, part.slices()), null);
    long first =
        startedCursors(part).stream()
            .mapToLong(FeedCursor::getPosition)
            .reduce(Long.MAX_VALUE, Math::min);
    for (var batch : feedOf(part).batches(first)) {
      for (Change change : batch.value().getChangesList()) {
        if (FeedBookmarks.wants(from, change)
            && change.getEvent().getPosition() < firstArchived(change.getEvent().getSlice())) {
          sink.accept(change);
        }
      }
    }
  }

  private boolean isAhead(ShardLayout.Part part) {
    long end = feedOf(part).head().getEnd();
    return startedCursors(part).stream().anyMatch(cursor -> cursor.getPosition() > end);
  }

  private boolean readArchive(Window window, Consumer<Change> sink) throws IOException {
    ChainReader reader = new ChainReader(archive, window);
    TimeFilter filter = new TimeFilter(sink);
    long end = Math.max(source.millis(), store.archivedMillis()) + SKEW_MILLIS;
    while (reader.completeMillis() <= end && reader.advance(filter)) {}
    if (reader.completeMillis() <= source.millis()) {
      throw CommandFailed.usage(
          "the archive of keyspace \"%s\" has lost changes during the restore: %s"
              .formatted(source.name(), reader.problem()),
          "see: " + archive.storage().command("verify"));
    }
    return filter.ahead;
  }

  /** The selection of the archived changes up to the source's time, as in {@code Overlay}. */
  private final class TimeFilter implements Consumer<Change> {
    private final Consumer<Change> sink;
    private final FeedBookmark from = FeedBookmarks.scannedTo(bookmark, null);

    /** By key, the sum of the shared increments that are too late, but were applied earlier. */
    private final Map<ByteString, Long> excluded = new HashMap<>();

    private boolean ahead;

    TimeFilter(Consumer<Change> sink) {
      this.sink = sink;
    }

    @Override
    public void accept(Change change) {
      boolean unhandled = FeedBookmarks.wants(from, change);
      if (change.getEvent().getTimeMillis() > source.millis()) {
        ahead |= !unhandled && concerns(change);
        if (change.getEvent().hasDelta()) {
          excluded.merge(change.getKey(), change.getEvent().getDelta(), Long::sum);
        }
      } else if (unhandled) {
        Long delta = excluded.get(change.getKey());
        sink.accept(delta == null ? change : reduced(change, delta));
      }
    }
  }

  private static Change reduced(Change change, long delta) {
    long value = DecimalNumber.parse(change.getAfter().getValue()).orElseThrow();
    Change.Builder reduced = change.toBuilder();
    reduced.getAfterBuilder().setValue(DecimalNumber.format(value - delta));
    return reduced.build();
  }
}
