package io.capstan.etcd.kv;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Exact row counts of ranges. Every page of an etcd list reports how many rows remain, and counting
 * them each time would make paging quadratic. A count is therefore derived from a recent count with
 * the same end key: minus the rows between the two start keys, and adjusted for the changes between
 * the two revisions. Counts at a revision never go stale. Thread-safe.
 */
final class RangeCounts {
  private static final int KEPT_MAX = 1024;

  /** The count below which counting again is as cheap as deriving. */
  private static final int ROWS_MIN = 100;

  // Guarded by this. The oldest comes first.
  private final Set<Count> recent = new LinkedHashSet<>();

  private record Count(int incarnation, KeyRange keys, Position at, long rows) {}

  /**
   * Counts the rows from a page's continuation, which names its position, to the end of the range.
   */
  CompletionStage<Long> count(Reads reads, Range rest) {
    KeyRange keys = rest.getKeys();
    Position at = rest.getBefore();
    if (at.getChange() != 0) {
      return scan(reads, keys, at);
    }
    int incarnation = reads.store().incarnation();
    Count known = nearest(incarnation, keys, at);
    CompletionStage<Long> counted =
        known == null
            ? scan(reads, keys, at)
            : derive(reads, known, keys, at)
                .exceptionallyCompose(failure ->
                    Calls.is(failure, Failure.REVISION_COMPACTED)
                        ? scan(reads, keys, at)
                        : failedFuture(failure));
    return counted.thenApply(rows -> {
      remember(new Count(incarnation, keys, at, rows));
      return rows;
    });
  }

  /** Returns the usable count with the highest start key, preferring the most recent, or null. */
  private synchronized @Nullable Count nearest(int incarnation, KeyRange keys, Position at) {
    Count best = null;
    for (Count count : recent) {
      long revisions = at.getRevision() - count.at().getRevision();
      ByteString start = count.keys().getStart();
      if (count.incarnation() == incarnation
          && revisions >= 0
          && revisions < count.rows() / 2
          && count.keys().getEnd().equals(keys.getEnd())
          && KeyRanges.ORDER.compare(start, keys.getStart()) <= 0
          && (best == null || KeyRanges.ORDER.compare(start, best.keys().getStart()) >= 0)) {
        best = count;
      }
    }
    return best;
  }

  private synchronized void remember(Count count) {
    if (count.rows() >= ROWS_MIN && recent.add(count) && recent.size() > KEPT_MAX) {
      recent.remove(recent.iterator().next());
    }
  }

  private static CompletionStage<Long> derive(
      Reads reads, Count known, KeyRange keys, Position at) {
    KeyRange passed = known.keys().toBuilder().setEnd(keys.getStart()).build();
    return adjust(reads, known.keys(), known.at(), at, known.rows())
        .thenCompose(rows -> scan(reads, passed, at).thenApply(fewer -> rows - fewer));
  }

  /** Adds the rows created between two positions to a count, and subtracts those deleted. */
  private static CompletionStage<Long> adjust(
      Reads reads, KeyRange keys, Position from, Position to, long rows) {
    if (from.getRevision() >= to.getRevision()) {
      return completedFuture(rows);
    }
    reads.account().checkOpen();
    return reads
        .history()
        .changes(ReadChanges.newBuilder().setKeys(keys).setFrom(from).build())
        .thenCompose(page ->
            page.getNext().equals(from) // a serializable read reached a replica that lags
                ? scan(reads, keys, to)
                : adjust(reads, keys, page.getNext(), to, rows + growth(page, to)));
  }

  private static long growth(ChangesResult page, Position to) {
    long growth = 0;
    for (Change change : page.getChangesList()) {
      if (change.getRevision() >= to.getRevision()) {
        break;
      }
      if (!change.hasAfter()) {
        growth--;
      } else if (change.getAfter().getCreated() == change.getRevision()) {
        growth++;
      }
    }
    return growth;
  }

  private static CompletionStage<Long> scan(Reads reads, KeyRange keys, Position at) {
    return scan(
        reads, Range.newBuilder().setKeys(keys).setBefore(at).setCountOnly(true).build(), 0);
  }

  private static CompletionStage<Long> scan(Reads reads, Range range, long before) {
    reads.account().checkOpen();
    return reads
        .history()
        .range(range)
        .thenCompose(result -> {
          RangeResult page = result.getRange();
          long rows = before + page.getCount();
          return page.hasNext() ? scan(reads, page.getNext(), rows) : completedFuture(rows);
        });
  }
}
