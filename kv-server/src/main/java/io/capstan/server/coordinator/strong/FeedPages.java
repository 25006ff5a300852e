package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.FeedFloors;
import io.capstan.log.v1.FeedHead;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.strong.apply.FeedSnapshot;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.PreviousValues;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The construction of one page of a change feed from one snapshot: the changes after a bookmark and
 * then, during an initial scan, the next rows (protocols/feed.md R28). Not thread-safe.
 */
final class FeedPages {
  /** A page ends after reading this much, including changes that it does not return. */
  private static final int EXAMINED_BYTES_MAX = 4 << 20;

  private final FeedSnapshot snapshot;
  private final FeedHead head;
  private final int keyspace;
  private final KeyRange keys;
  private final ReadChanges request;
  private final int limit;
  private final ChangesResult.Builder page = ChangesResult.newBuilder();
  private int bytes;

  FeedPages(FeedSnapshot snapshot, int keyspace, ReadChanges request) {
    this.snapshot = snapshot;
    this.head = snapshot.feed().head();
    this.keyspace = keyspace;
    this.keys = request.getKeys();
    this.request = request;
    int asked = request.getFeed().getLimit();
    this.limit = asked <= 0 ? Limits.SCAN_ROWS_MAX : Math.min(asked, Limits.SCAN_ROWS_MAX);
  }

  /** Reads the page after a bookmark that is not ahead of the replica. */
  ChangesResult.Builder read(FeedBookmark bookmark) {
    FeedBookmark from = retained(bookmark);
    long reached = addChanges(from);
    FeedBookmark next = FeedBookmarks.advance(from, reached);
    if (reached == head.getEnd() && FeedBookmarks.isScanning(next) && !isFull()) {
      next = FeedBookmarks.scannedTo(next, addRows(next));
    }
    boolean caughtUp = reached == head.getEnd() && !FeedBookmarks.isScanning(next);
    AppliedRecord applied = snapshot.applied();
    page.getFeedBuilder()
        .setNext(next)
        .setCaughtUp(caughtUp)
        .setCompleteMillis(caughtUp ? applied.getCompleteMillis() : 0)
        .setClockMillis(applied.getCommitClockMillis())
        .addAllResetMillis(head.getResetMillisList())
        .setRetainedBytes(head.getBytes())
        .setOldestMillis(
            head.getBytes() == 0
                ? 0
                : Math.max(1, ShardTime.of(applied).toWall(head.getOldestMillis())));
    return page;
  }

  /** Resolves the positions that are still open, or throws if a needed change was trimmed. */
  private FeedBookmark retained(FeedBookmark bookmark) {
    FeedBookmark.Builder from = bookmark.toBuilder();
    FeedFloors floors = null;
    for (FeedCursor.Builder cursor : from.getCursorsBuilderList()) {
      if (cursor.hasScanFrom() && cursor.getScanFrom().isEmpty()) {
        cursor.setPosition(head.getEnd());
      } else if (cursor.getPosition() < head.getFloor()) {
        floors = floors == null ? snapshot.feed().floors() : floors;
        long floor =
            Collections.max(
                floors
                    .getPositionsList()
                    .subList(cursor.getFirstSlice(), cursor.getFirstSlice() + cursor.getSlices()));
        if (cursor.getPosition() == 0) {
          cursor.setPosition(floor);
        } else if (cursor.getPosition() < floor) {
          throw CapstanException.of(
              Failure.REVISION_COMPACTED,
              "the change feed no longer has all changes after the bookmark; read the rows again and start a new watch, and retain more with kv keyspace alter NAME --feed TIME --feed-bytes SIZE");
        }
      }
    }
    return from.build();
  }

  /** Returns the position up to which the page has all changes. */
  private long addChanges(FeedBookmark from) {
    long first =
        from.getCursorsList().stream().mapToLong(FeedCursor::getPosition).min().orElseThrow();
    int examinedBytes = 0;
    for (var batch : snapshot.feed().batches(first)) {
      for (Change change : batch.value().getChangesList()) {
        if (isFull() || examinedBytes >= EXAMINED_BYTES_MAX) {
          return change.getEvent().getPosition();
        }
        examinedBytes += change.getSerializedSize();
        if (FeedBookmarks.wants(from, change) && KeyRanges.contains(keys, change.getKey())) {
          Change selected = PreviousValues.select(request, change);
          if (PreviousValues.overflows(bytes, selected)) {
            return change.getEvent().getPosition();
          }
          add(selected);
        }
      }
    }
    return head.getEnd();
  }

  /** Returns the key at which the scan continues, or null at its end. */
  private @Nullable ByteString addRows(FeedBookmark from) {
    ByteString unscanned =
        from.getCursorsList().stream()
            .filter(FeedCursor::hasScanFrom)
            .map(FeedCursor::getScanFrom)
            .min(KeyRanges.ORDER)
            .orElseThrow();
    ByteString start = Collections.max(List.of(unscanned, keys.getStart()), KeyRanges.ORDER);
    Predicate<ByteString> isWanted =
        key -> {
          FeedCursor cursor = FeedBookmarks.cursorOf(from, sliceOf(key));
          return cursor != null && FeedBookmarks.awaitsScan(cursor, key);
        };
    RowReader.Page rows =
        snapshot
            .rows()
            .apply(
                new RowReader.ScanRange(
                    keyspace, ByteString.EMPTY, start, keys.getEnd(), ScanOrder.FORWARD, isWanted),
                new RowReader.ScanLimit(
                    limit - page.getChangesCount(),
                    Limits.SCAN_BYTES_MAX - bytes,
                    request.getFeed().getKeysOnly()));
    rows.rows().forEach(found -> add(existing(found.key(), found.row())));
    return rows.next();
  }

  private Change existing(ByteString key, Row row) {
    return Change.newBuilder()
        .setKey(key)
        .setAfter(RowRevision.newBuilder().setValue(row.payload()))
        .setVersion(UnsafeByteOperations.unsafeWrap(row.version().toBytes()))
        .setEvent(
            FeedEvent.newBuilder()
                .setCause(FeedEvent.Cause.CAUSE_EXISTING)
                .setPosition(head.getEnd() - 1)
                .setSlice(sliceOf(key))
                .setExpiresAtMillis(row.expiryMillis()))
        .build();
  }

  private int sliceOf(ByteString key) {
    return ShardLayout.sliceOf(head.getConfig().getHashTags(), key.toByteArray());
  }

  private void add(Change change) {
    page.addChanges(change);
    bytes += change.getSerializedSize();
  }

  private boolean isFull() {
    return page.getChangesCount() == limit || bytes >= Limits.SCAN_BYTES_MAX;
  }
}
