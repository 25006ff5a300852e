package io.capstan.sim.strong.model;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedEvent.Cause;
import io.capstan.v1.FeedPage;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.KeyRange;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A copy of a key range, which one reader builds from one start in a change feed. */
public final class Mirror {
  final Map<Key, MirroredRow> rows = new TreeMap<>();

  /** No row of the initial scan has a later commit time. */
  long scannedMillis;

  private final Start start;
  private final FeedCheck check;
  private final Verdict verdict;
  private final Map<ByteString, Key> followed = new LinkedHashMap<>();
  private final Map<Key, Long> currentNanos = new HashMap<>();
  private FeedBookmark reached;

  /** A reader's first bookmark, which it obtained between two positions in the commit order. */
  public record Start(
      String keyspace, KeyRange range, FeedBookmark bookmark, int calledAt, int returnedAt) {}

  Mirror(Start start, List<Key> keys, FeedCheck check) {
    this.start = start;
    this.check = check;
    this.verdict = check.verdict;
    this.reached = start.bookmark();
    for (Key key : keys) {
      MirroredRow row = new MirroredRow(key, check, start);
      rows.put(key, row);
      ByteString name = ByteString.copyFromUtf8(key.name());
      if (KeyRanges.contains(start.range(), name)) {
        followed.put(name, key);
        if (!cursor(key).hasScanFrom()) {
          row.followFrom(cursor(key).getPosition(), start.returnedAt());
        }
      }
    }
  }

  public Start start() {
    return start;
  }

  public FeedBookmark bookmark() {
    return reached;
  }

  /** Applies the first changes of a page, after which the reader continues from a bookmark. */
  public void accept(ChangesResult page, int changes, FeedBookmark next) {
    long clockMillis = page.getFeed().getClockMillis();
    page.getChangesList().subList(0, changes).forEach(change -> accept(change, clockMillis));
    reached = next;
    for (Key key : followed.values()) {
      if (!row(key).isFollowed() && hasScanned(key)) {
        scanned(key, Change.getDefaultInstance(), cursor(key).getPosition(), clockMillis);
      }
    }
  }

  private void accept(Change change, long clockMillis) {
    Key key = followed.get(change.getKey());
    FeedEvent event = change.getEvent();
    if (key == null) {
      verdict.violated(
          "the feed reported a key outside its range: " + change.getKey().toStringUtf8());
    } else if (event.getCause() == Cause.CAUSE_EXISTING) {
      verdict.count(Count.INITIAL_SCAN_ROWS);
      scanned(key, change, event.getPosition() + 1, clockMillis);
    } else {
      if (event.getTimeMillis() > clockMillis) {
        check.violated(key, "went beyond clock_millis", change);
      }
      row(key).accept(change);
      check.received(key, reached.getId(), change);
    }
  }

  private void scanned(Key key, Change row, long position, long clockMillis) {
    row(key).scanned(row, position);
    scannedMillis = Math.max(scannedMillis, clockMillis);
  }

  private boolean hasScanned(Key key) {
    FeedCursor cursor = cursor(key);
    return !cursor.hasScanFrom() || key.name().compareTo(cursor.getScanFrom().toStringUtf8()) < 0;
  }

  /** Checks and records the promises of a page whose changes have all been applied. */
  public void promised(FeedPage page, long sentNanos) {
    verdict.count(Count.CURRENT_PAGES, page.getCurrent() ? 1 : 0);
    verdict.count(Count.COMPLETE_PAGES, page.getCompleteMillis() > 0 ? 1 : 0);
    for (Key key : followed.values()) {
      if (cursor(page.getNext(), key) != null) {
        MirroredRow row = row(key);
        row.completeUntil(page.getCompleteMillis());
        if (page.getCurrent()) {
          row.requireCurrent(sentNanos, page.getClockMillis());
          currentNanos.put(key, sentNanos);
        }
      }
    }
  }

  /** Returns true if each key has had a current page that was requested at or after a time. */
  public boolean isCurrentAt(long nanos) {
    return followed.values().stream().allMatch(key -> currentNanos.getOrDefault(key, -1L) >= nanos);
  }

  /** Checks that the feed's present settings explain why the bookmark was refused. */
  public void compacted(FeedSettings feed, boolean isSmall) {
    if (feed.getId() > reached.getId() || feed.getRetentionMillis() == 0) {
      verdict.count(Count.OUTDATED_BOOKMARKS);
      return;
    }
    verdict.count(Count.TRIMMED_BOOKMARKS);
    long since =
        rows.values().stream().mapToLong(MirroredRow::unreadSinceNanos).min().orElseThrow();
    long ageMillis = TimeUnit.NANOSECONDS.toMillis(verdict.nowNanos() - since);
    verdict.require(
        ageMillis >= 0
            && (isSmall || ageMillis + 2 * check.skewMillis >= feed.getRetentionMillis()),
        () ->
            "the feed of %s refused a bookmark whose changes it must retain"
                .formatted(start.keyspace()));
  }

  /**
   * Compares the rows with a scan, after the last write. Returns false if only an expiry may
   * explain a difference, so that the comparison must be repeated.
   */
  public boolean equalsScan(List<Action.Read> scan) {
    for (Action.Read read : scan) {
      MirroredRow row = rows.get(read.key());
      Change latest = row == null ? null : row.latest();
      if (latest != null && !Objects.equals(MirroredRow.value(latest), read.value())) {
        if (check.history.mutations(read.key()).stream().noneMatch(Mutation::expires)) {
          check.violated(read.key(), "differs from a scan, which found " + read.value(), latest);
        }
        return false;
      }
      verdict.count(Count.MIRRORED_ROWS, latest == null ? 0 : 1);
    }
    return true;
  }

  /**
   * Checks that the reader has received all that others have, between its first and last bookmark.
   */
  void compareWithOtherReaders() {
    for (Key key : followed.values()) {
      MirroredRow row = row(key);
      long end = cursor(key).getPosition();
      var expected = check.events(key, reached.getId()).subMap(Math.min(row.since, end), end);
      verdict.require(
          row.events.equals(List.copyOf(expected.values())),
          () ->
              "a reader of the feed got %d changes of %s, and others %d"
                  .formatted(row.events.size(), key, expected.size()));
    }
  }

  private MirroredRow row(Key key) {
    return requireNonNull(rows.get(key));
  }

  private FeedCursor cursor(Key key) {
    return requireNonNull(cursor(reached, key), "the bookmark lacks a slice");
  }

  private static @Nullable FeedCursor cursor(FeedBookmark bookmark, Key key) {
    for (FeedCursor cursor : bookmark.getCursorsList()) {
      int offset = key.slice() - cursor.getFirstSlice();
      if (offset >= 0 && offset < cursor.getSlices()) {
        return cursor;
      }
    }
    return null;
  }
}
